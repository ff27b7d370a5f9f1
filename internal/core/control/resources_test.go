package control_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// An invalid request is refused with its reason and field.
func TestInvalidRequestsWriteNothing(t *testing.T) {
	for _, c := range []struct {
		line   string
		reason autoscaling.Reason
		field  string
	}{
		{"configuration web", autoscaling.AlreadyExists, ""},
		{"configuration Web", autoscaling.InvalidArgument, "configuration_id"},
		{"configuration api provider=cloud", autoscaling.InvalidArgument, "provider"},
		{"update-configuration web etag=9", autoscaling.EtagMismatch, ""},
		{"update-configuration nothing", autoscaling.NotFound, ""},
		{"update-configuration web ports=0", autoscaling.InvalidArgument, "ports[0]"},
		{"delete-configuration nothing", autoscaling.NotFound, ""},
		{"delete-configuration web", autoscaling.InUse, ""},
		{"group web max=1", autoscaling.AlreadyExists, ""},
		{"group api min=3 max=2", autoscaling.InvalidArgument, "min_size"},
		{"group api min=-1 max=2", autoscaling.InvalidArgument, "min_size"},
		{"group api min=1 max=2 desired=3", autoscaling.OutOfRange, "desired_capacity"},
		{"group api max=1000001", autoscaling.InvalidArgument, "max_size"},
		{"group api max=1 configuration=nothing", autoscaling.DependencyMissing, "configuration.name"},
		{"group api max=1 configuration=web pools=edge/nothing", autoscaling.DependencyMissing, "balancers"},
		{"group api max=1 configuration=web pools=nobody/web", autoscaling.DependencyMissing, "balancers"},
		{"group api max=1 configuration=web lists=files/nothing", autoscaling.DependencyMissing, "access_lists"},
		{"update nothing max=1", autoscaling.NotFound, ""},
		{"update web etag=99 max=11", autoscaling.EtagMismatch, ""},
		{"update web desired=11", autoscaling.OutOfRange, "desired_capacity"},
		{"update web min=11", autoscaling.InvalidArgument, "min_size"},
		{"suspend web", autoscaling.InvalidArgument, "processes"},
		{"suspend web EVERYTHING", autoscaling.InvalidArgument, "processes[0]"},
		{"rule web/half CHANGE_IN_CAPACITY 1", autoscaling.AlreadyExists, ""},
		{"rule nothing/r CHANGE_IN_CAPACITY 1", autoscaling.NotFound, ""},
		{"rule web/r EXACT_CAPACITY -1", autoscaling.InvalidArgument, "simple.adjustment"},
		{"update-rule web/half etag=7", autoscaling.EtagMismatch, ""},
		{"delete-rule web/half", autoscaling.InUse, ""},
		{"delete-rule web/nothing", autoscaling.NotFound, ""},
		{"alarm web/low rules=half", autoscaling.AlreadyExists, ""},
		{"alarm web/a rules=nothing", autoscaling.NotFound, ""},
		{"alarm web/a rules=half source=nowhere", autoscaling.InvalidArgument, "metric.source"},
		{"alarm web/a rules=half source=prom", autoscaling.InvalidArgument, "metric.name"},
		{"task web/often in=1m rule=half", autoscaling.AlreadyExists, ""},
		{"task web/t in=1m", autoscaling.InvalidArgument, "rule"},
		{"task web/t in=1m rule=half min=3", autoscaling.InvalidArgument, "capacity"},
		{"adjust web NONSENSE 1", autoscaling.InvalidArgument, "adjustment_type"},
		{"set-desired nothing 1", autoscaling.NotFound, ""},
		{"health web i1 nonsense", autoscaling.WrongState, ""},
		{"protect web i99", autoscaling.NotFound, ""},
	} {
		t.Run(c.line, func(t *testing.T) {
			s := story.Begin()
			_, before := s.View().LogPosition()
			err := s.Do(func(tx *fsm.Tx) error {
				_, err := s.Command(tx, c.line)
				return err
			})
			var e *autoscaling.Error
			if !errors.As(err, &e) || e.Reason != c.reason || e.Field != c.field || e.Message == "" {
				t.Errorf("%#v, want %s about %q", err, c.reason, c.field)
			}
			if _, after := s.View().LogPosition(); after != before {
				t.Error("something was written")
			}
		})
	}
}

func TestChangesOfNothingWriteNothing(t *testing.T) {
	s := story.Begin()
	s.Drive()
	for _, line := range []string{
		"update-configuration web ports=80", "update web max=10", "update web", "unsuspend web LAUNCH", "update-rule web/half", "enable web/low",
		"unprotect web i1", "health web i1 healthy", "resume web",
	} {
		if line == "resume web" {
			s.Exec(line) // it clears the cooldown
		}
		_, before := s.View().LogPosition()
		s.Exec(line)
		if _, after := s.View().LogPosition(); after != before {
			t.Errorf("%q wrote something", line)
		}
	}
	if s.Out.String() == "" {
		t.Error("nothing was returned")
	}
}

func TestZonesMayHaveUnusualNames(t *testing.T) {
	s := story.Begin()
	s.Write(func(tx *fsm.Tx) {
		g := *tx.GroupByID("default", "web")
		g.Zones = []autoscaling.Zone{{Name: "rack/3"}}
		tx.PutGroup(&g)
	})
	update := func(change func(*autoscaling.GroupSpec)) error {
		return s.Do(func(tx *fsm.Tx) error {
			name := control.GroupName{Namespace: "default", ID: "web"}
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, change))
			return err
		})
	}
	if err := update(func(g *autoscaling.GroupSpec) { g.Max++ }); err != nil {
		t.Errorf("another field: %v", err)
	}
	if err := update(func(g *autoscaling.GroupSpec) { g.Zones = []autoscaling.Zone{{Name: "rack/3"}, {Name: "rack/4"}} }); err != nil {
		t.Errorf("one zone more: %v", err)
	}
}

func TestExternalNamesAreUniquePerDialectAndKind(t *testing.T) {
	s := story.Begin()
	s.Exec("configuration api")
	create := func(kind, id, dialect, name string) error {
		meta := control.NewMeta{ID: id, ExternalNames: map[string]string{dialect: name}}
		parent := control.GroupName{Namespace: "default", ID: "web"}
		return s.Do(func(tx *fsm.Tx) (err error) {
			switch kind {
			case "configuration":
				_, _, err = s.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{Namespace: "default", NewMeta: meta, Template: autoscaling.Template{Provider: "sim"}})
			case "group":
				_, err = s.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: autoscaling.DefaultGroupSpec()})
			case "rule":
				_, err = s.Ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{Parent: parent, NewMeta: meta, Record: autoscaling.Rule{
					Simple: &autoscaling.SimpleRule{AdjustmentType: autoscaling.ChangeInCapacity, Adjustment: 1},
				}})
			}
			return err
		})
	}
	for _, kind := range []string{"configuration", "group", "rule"} {
		if err := create(kind, "one", "aws", "name"); err != nil {
			t.Fatal(kind, err)
		}
		var e *autoscaling.Error
		if err := create(kind, "two", "aws", "name"); !errors.As(err, &e) || e.Reason != autoscaling.AlreadyExists || e.Field != "external_names" {
			t.Error(kind, err)
		}
		if err := create(kind, "two", "huawei", "name"); err != nil {
			t.Error(kind, err)
		}
		if err := create(kind, "three", "aws", "another"); err != nil {
			t.Error(kind, err)
		}
	}
}

func TestAGroupHasAThousandRulesAtMost(t *testing.T) {
	s := story.Begin()
	made := 0
	s.MustDo(func(tx *fsm.Tx) error {
		for n := range control.MaxChildren + 1 {
			_, err := s.Command(tx, fmt.Sprintf("rule web/r%d CHANGE_IN_CAPACITY 1", n))
			var e *autoscaling.Error
			switch {
			case err == nil:
				made++
			case !errors.As(err, &e) || e.Reason != autoscaling.LimitExceeded:
				return err
			}
		}
		return nil
	})
	if made != control.MaxChildren-3 {
		t.Errorf("%d more than three were made", made)
	}
}

func TestLeastBusyInstancesAreRemovedFirst(t *testing.T) {
	s := story.Begin()
	s.Drive()
	s.Platform.Loads["i-00000000000000001"] = 90
	s.Platform.Loads["i-00000000000000002"] = 10
	s.Platform.Loads["i-00000000000000003"] = 50
	s.MustDo(func(tx *fsm.Tx) error {
		name := control.GroupName{Namespace: "default", ID: "web"}
		_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, func(g *autoscaling.GroupSpec) {
			g.TerminationPolicies = []autoscaling.TerminationRule{autoscaling.TerminateLeastBusy}
		}))
		return err
	})
	s.Exec("set-desired web 2")
	if i := s.View().Instance(s.Group("web").UID, "i-00000000000000002"); i.State.Counted() {
		t.Error("the idle one stayed")
	}
}

func TestAnUpdateOfLabelsKeepsTheVersion(t *testing.T) {
	s := story.Begin()
	s.MustDo(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "web"}
		req := controltest.EditConfiguration(tx.Reader, name, func(*autoscaling.Template) {})
		req.Etag, req.Labels = "1", map[string]string{"team": "shop"}
		c, v, err := s.Ops.UpdateConfiguration(tx, req)
		if err != nil || c.Latest != 1 || v.Version != 1 || c.Etag() != "2" || c.Labels["team"] != "shop" || c.ID != "web" {
			t.Errorf("%+v %+v %v", c, v, err)
		}
		return err
	})
}

// A group of ten thousand instances is launched by one decision.
func BenchmarkSetDesiredTenThousand(b *testing.B) {
	for b.Loop() {
		b.StopTimer()
		s := story.Begin()
		s.Exec("update web max=20000")
		s.Drive()
		b.StartTimer()
		s.MustDo(func(tx *fsm.Tx) error {
			_, err := s.Command(tx, "set-desired web 10000")
			return err
		})
	}
}
