package scheduler

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// elastic has the group web on the provider containers. The fixed host and each bought one hold one of its instances.
type elastic struct {
	*outdated
	containers *faultyJoiner
	hosts      autoscaling.UID
}

type faultyJoiner struct {
	*sim.Cloud
	userDataErr, joinErr error
	logins               atomic.Int32
}

func (j *faultyJoiner) HostUserData(context.Context, string, string) (string, error) {
	return "", j.userDataErr
}

func (j *faultyJoiner) JoinHost(ctx context.Context, h *providers.Host, cluster string) (providers.Listing, error) {
	if j.logins.Add(1); j.joinErr != nil {
		return providers.Listing{}, j.joinErr
	}
	return j.Cloud.JoinHost(ctx, h, cluster)
}

func testElastic(t *testing.T, name string, test func(*testing.T, *elastic)) {
	t.Run(name, func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			e := &elastic{outdated: &outdated{fixture: newFixture(t, options{})}}
			defer func() { e.resign() }()
			settings := sim.Settings{Hosts: map[string]sim.HostSettings{"fixed": {Zone: "default", CPUMillis: 1000}}}
			containers, err := settings.Open(providers.Dependencies{Name: "containers", AddedHosts: e.addedHosts})
			if err != nil {
				t.Fatal(err)
			}
			e.containers = &faultyJoiner{Cloud: containers.(*sim.Cloud)}
			e.connect()
			e.lead()
			e.eventually(time.Minute, "a listing", func() bool { return e.View().Host("containers", "fixed") != nil })
			e.resign()
			e.createGroups()
			test(t, e)
		})
	})
}

func (e *elastic) connect() {
	e.scheduler.Compute["containers"] = e.containers
	e.ops.Platform.(*controltest.Platform).Compute["containers"] = nil
}

func (e *elastic) createGroups() {
	for _, t := range []autoscaling.Template{
		{Provider: "sim", CPUMillis: 1000, MemoryMiB: 1024},
		{Provider: "containers", CPUMillis: 1000, MemoryMiB: 64, Ports: []int32{8080}},
	} {
		e.must(func(tx *fsm.Tx) error {
			_, _, err := e.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: t.Provider}, Template: t,
			})
			return err
		})
	}
	e.g = e.group("web", 0, func(s *autoscaling.GroupSpec) { withPoolAndList(s); s.Configuration.ID = "containers" })
	e.saved = e.View()
	e.hosts = e.group("hosts", 0, func(s *autoscaling.GroupSpec) {
		s.Configuration.ID, s.HostGroup = "sim", &autoscaling.HostGroup{Provider: "containers", ScaleInAfter: time.Minute}
	})
}

func (e *elastic) addedHosts(provider string) (hosts []providers.Host) {
	for h := range e.View().Hosts(provider) {
		if h.IsAdded() {
			hosts = append(hosts, providers.Host{ID: h.ID, Zone: h.Zone, Added: h.Added})
		}
	}
	return hosts
}

func (e *elastic) machines() (ids []string) {
	listing, err := e.cloud.List(e.t.Context(), "", string(e.View().Cluster().ID))
	if err != nil {
		e.t.Fatal(err)
	}
	for _, m := range listing.Machines {
		ids = append(ids, m.Instance)
	}
	return ids
}

// scale waits until n instances serve on n hosts, and nothing else is left.
func (e *elastic) scale(n int) {
	e.t.Helper()
	e.setDesired("web", int32(n))
	e.settle(n)
	e.eventually(5*time.Minute, "the hosts follow", func() bool {
		return e.inState(e.hosts, autoscaling.InService) == n-1 && len(e.instances(e.hosts)) == n-1 &&
			len(slices.Collect(e.View().Hosts("containers"))) == n && len(e.machines()) == n-1
	})
}

func (e *elastic) restore(t *testing.T, takeOver bool) {
	e.resign()
	if takeOver {
		e.loseAllData(t)
		e.connect()
		e.replace(upkeep.TakeOver(e.saved, nil))
	} else {
		e.replace(upkeep.Restore(e.saved))
	}
	e.replace(upkeep.ConfirmRestore(true, e.scheduler.ListHeld(t.Context(), e.View())))
}

func TestHostsJoin(t *testing.T) {
	tier.Long(t)
	testElastic(t, "under the next leader", func(t *testing.T, e *elastic) {
		e.containers.joinErr = errors.New("the port is closed")
		e.lead()
		e.scale(1) // this instance has the address that the first bought host gets
		e.setDesired("web", 3)
		time.Sleep(time.Minute)
		e.resign()
		bought := e.machines()
		if len(bought) != 2 {
			t.Fatalf("bought %v, want two:\n%s", bought, e.dump())
		}
		if n := e.containers.logins.Load(); n > 2*11 || len(e.pool()) != 1 {
			t.Errorf("%d logins in a minute, and %v serve", n, e.pool())
		}
		e.containers.joinErr = nil
		e.lead()
		if e.scale(3); !slices.Equal(e.machines(), bought) {
			t.Errorf("the hosts are %v, want %v", e.machines(), bought)
		}
		e.scale(1)
		time.Sleep(time.Minute)
		term := e.scheduler.current.Load()
		e.resign()
		if watched := term.observed["containers"].watched; len(term.lanes) > 2 || len(watched) > 1 {
			t.Errorf("left are the lanes %v and the watches %v", term.lanes, watched)
		}
	})
}

func TestHostThatCannotJoinIsAFailedLaunch(t *testing.T) {
	tier.Long(t)
	fails := func(why string, within time.Duration, prepare func(*elastic)) {
		testElastic(t, why, func(t *testing.T, e *elastic) {
			prepare(e)
			e.lead()
			e.setDesired("web", 2)
			e.eventually(within, "the launch has failed", func() bool {
				for i := range e.View().FinalInstances(e.hosts) {
					return strings.Contains(i.StatusReason.String(), why) && !slices.Contains(e.machines(), string(i.ID))
				}
				return false
			})
		})
	}
	fails("port closed", 20*time.Minute, func(e *elastic) { e.containers.joinErr = errors.New("port closed") })
	fails("cloud-init has failed", time.Minute, func(e *elastic) { e.containers.joinErr = providers.ErrBootFailed })
	fails("no master key", time.Minute, func(e *elastic) { e.containers.userDataErr = errors.New("no master key") })
	fails("takes no user data", time.Minute, func(e *elastic) { e.scheduler.Compute["sim"] = withoutFields{e.cloud} })
}

type withoutFields struct{ providers.Compute }

func (withoutFields) UsedFields() []string { return nil }

func TestRestoreAdoptsBoughtHosts(t *testing.T) {
	tier.Long(t)
	for name, takeOver := range map[string]bool{"restore": false, "take-over": true} {
		testElastic(t, name+" with kept, removed and new hosts", func(t *testing.T, e *elastic) {
			e.lead()
			e.scale(3)
			e.saved = e.View()
			e.scale(2)
			e.scale(4)
			hosts, serving := e.machines(), e.pool()
			e.restore(t, takeOver)
			if desired := e.View().Group(e.g).Desired; takeOver && desired != 4 {
				t.Errorf("desired is %d, want 4", desired)
			}
			e.lead()
			if e.scale(4); !slices.Equal(e.machines(), hosts) {
				t.Errorf("the hosts are %v, want %v", e.machines(), hosts)
			}
			if takeOver && !slices.Equal(e.pool(), serving) {
				t.Errorf("%v serve, want %v", e.pool(), serving)
			}
			e.scale(1)
		})
		testElastic(t, name+" with a host that was launching", func(t *testing.T, e *elastic) {
			e.lead()
			e.setDesired("web", 2)
			e.eventually(time.Minute, "a host is bought", func() bool { return len(e.machines()) == 1 })
			e.saved = e.View()
			e.scale(2)
			e.restore(t, takeOver)
			e.lead()
			e.scale(2)
			e.scale(1)
		})
	}
	testElastic(t, "not without proof", func(t *testing.T, e *elastic) {
		e.saved = e.View()
		e.lead()
		e.scale(2)
		e.resign()
		e.containers.joinErr = errors.New("another machine")
		if e.restore(t, true); len(e.instances(e.hosts))+len(e.addedHosts("containers")) > 0 {
			t.Errorf("a host was adopted:\n%s", e.dump())
		}
	})
	testElastic(t, "as added ones without their group", func(t *testing.T, e *elastic) {
		e.lead()
		e.scale(2)
		e.restore(t, false)
		if h := e.View().Host("containers", e.machines()[0]); h == nil || h.IsBought() {
			t.Errorf("the host is %+v", h)
		}
	})
}
