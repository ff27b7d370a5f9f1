package plan_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// whole returns the list or the pool of the group web.
func (s *site) whole(kind plan.SetKind) plan.Whole {
	shares := plan.Shares(s.View().Reader, s.Group("web").UID)
	share := shares[slices.IndexFunc(shares, func(share plan.Share) bool { return share.Key.Kind == kind })]
	return plan.WholeOf(share.Key, map[autoscaling.UID]plan.Share{share.Group: share})
}

func TestTheEntryOfASharedAddressStaysTheSameWhenAnInstanceEnds(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", webGroupOfTwo)
	s.start("i1", "h1", published("10.0.0.11", 32001))
	s.start("i2", "h1", published("10.0.0.11", 32002))
	before := s.whole(plan.List).Entries
	s.list("i1", func(m *providers.Machine) { m.State = providers.MachineStopped })
	if after := s.whole(plan.List).Entries; len(after) != 1 || !slices.Equal(before, after) {
		t.Errorf("the entries were %v and are %v", before, after)
	}
}

func TestAnInstanceWithoutATargetWaitsForNoDrain(t *testing.T) {
	tier.Long(t)
	lose := func(s *site) { s.list("i1", func(m *providers.Machine) { m.Endpoints = nil }) }
	leave := func(s *site) { s.do("enter-standby web instances=i1 decrement") }
	for name, steps := range map[string][]func(*site){"before the drain": {lose, leave}, "during the drain": {leave, lose}} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, "configuration app ports=80", "group web max=4 desired=1 configuration=app pools=edge/web")
			s.start("i1", "h1", published("10.0.0.11", 32001))
			s.do("drive")
			for _, step := range steps {
				step(s)
			}
			pool := s.whole(plan.Pool)
			for _, fact := range pool.Written() {
				s.Write(fact)
			}
			if i := s.InstanceNamed("i1"); i.State != autoscaling.Standby {
				t.Errorf("after a write of the pool, the instance is %s at %s", i.State, i.Step)
			}
		})
	}
}

func TestAMachineInItsMinimumUptimeKeepsItsEndpoint(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", "group web max=4 desired=2 configuration=app pools=edge/web")
	m := at("172.17.0.2")
	m.MinUptime = time.Minute
	s.start("i1", "h1", m)
	s.Advance(time.Second)
	s.start("i2", "h1", m)
	s.Advance(time.Minute)
	s.list("i1", func(*providers.Machine) {})
	s.wantFailure("i1", "")
	s.wantFailure("i2", "is also where")
}

func TestAConflictNamesNothingOfAnotherNamespace(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", "group web max=1 desired=1 configuration=app")
	s.start("i1", "h1", at("172.17.0.2"))
	spec := autoscaling.DefaultGroupSpec()
	spec.Configuration.ID = "app"
	var foreign *autoscaling.Group
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.CreateNamespace(tx, control.CreateNamespaceRequest{NewMeta: control.NewMeta{ID: "other"}})
		if err != nil {
			return err
		}
		template := tx.ConfigurationVersion(s.InstanceNamed("i1").Configuration, 1).Template
		_, _, err = s.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "other", NewMeta: control.NewMeta{ID: "app"}, Template: template,
		})
		if err != nil {
			return err
		}
		foreign, err = s.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "other", NewMeta: control.NewMeta{ID: "shop"}, Spec: spec})
		return err
	})
	twin := *s.InstanceNamed("i1")
	twin.ID = "i-twin"
	twin.InstanceSpec = &autoscaling.InstanceSpec{Group: foreign.UID}
	_, why := assess.EndpointConflict(s.View().Reader, &twin)
	if want := "172.17.0.2:80 is also where an instance of another namespace is reached"; why.String() != want {
		t.Errorf("got %q, want %q", why, want)
	}
}
