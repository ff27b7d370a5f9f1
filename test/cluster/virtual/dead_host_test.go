package virtual

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/test/tier"
)

// loginTimeout is how long a call to a host without power takes to fail over SSH.
const loginTimeout = 8 * time.Second

// withStack has the web servers and workers of examples/stack.yaml on three hosts with the names of the nodes.
func withStack(t *testing.T, options Options, test func(*testing.T, *World)) {
	host := sim.HostSettings{Zone: "default", Instances: 9}
	options.Lenient = true
	options.Cloud = sim.Settings{
		Hosts:         map[string]sim.HostSettings{"n1": host, "n2": host, "n3": host},
		HostLostAfter: time.Minute, LaunchDelay: 5 * time.Second,
	}
	inWorld(t, options, func(t *testing.T, w *World) {
		w.must("finalize", func(tx *fsm.Tx) (string, error) { tx.RaiseStateLevel(fsm.StateLevel, "test"); return "", nil })
		w.Configure("worker", func(t *autoscaling.Template) { t.StopTimeout = 5 * time.Minute })
		w.Group("shop", 2, func(g *autoscaling.GroupSpec) { g.Max = 8 })
		w.Group("worker", 3, func(g *autoscaling.GroupSpec) {
			g.Max = 5
			g.Configuration.ID = "worker"
			g.Balancers = nil
			g.AccessLists = nil
		})
		w.Settle(time.Minute)
		test(t, w)
	})
}

// servingBeside returns how many instances of the group are in service on other hosts.
func (w *World) servingBeside(group, host string) (n int) {
	for _, i := range w.Instances(group) {
		if i.State == autoscaling.InService && i.Host != host {
			n++
		}
	}
	return n
}

func TestTheStackIsWholeTwoMinutesAfterAPowerCut(t *testing.T) {
	tier.Long(t)
	for _, id := range []string{"n1", "n2", "n3"} { // one leads, and one has no web server
		t.Run(id, func(t *testing.T) {
			withStack(t, Options{Pace: 4}, func(t *testing.T, w *World) { cutPower(t, w, w.Member(id)) })
		})
	}
}

func cutPower(t *testing.T, w *World, m *clustertest.Member) {
	led := m == w.Leader()
	cut := time.Now()
	w.Refuse(func(c Call) error {
		if c.Op == List && c.Key == m.ID {
			w.Advance(loginTimeout)
		}
		return nil
	})
	w.Partition(m) // without power, it refuses no connection
	w.Kill(m)
	w.PowerOff(m.ID)
	w.Within(2*time.Minute, "both groups are whole", func() bool {
		return w.servingBeside("shop", m.ID) == 2 && w.servingBeside("worker", m.ID) == 3
	})
	took := time.Since(cut)
	t.Logf("whole after %s; the node led: %t", took.Round(time.Second), led)
	if took < time.Minute || took > 2*time.Minute {
		t.Errorf("it took %s", took)
	}
	w.Refuse(nil)
	w.Heal()
	w.RestartAll()
	w.SwitchOn(m.ID)
	w.Settle(time.Minute)
	if n := w.On(m.ID); n != 0 {
		t.Errorf("%d instances are left on the host", n)
	}
}

func TestAHostThatOnlyTheLeaderCannotReachIsNotLost(t *testing.T) {
	tier.Long(t)
	withStack(t, Options{Pace: 4}, func(t *testing.T, w *World) {
		leader := w.Leader()
		for _, host := range w.hostIDs() {
			if w.servingBeside("shop", host) < 2 {
				continue // a passing check would speak for it, too
			}
			w.Refuse(func(c Call) error {
				if c.Op == List && c.Key == host && c.Node == leader.ID {
					return providers.Errorf(providers.Unavailable, "no route to host")
				}
				return nil
			})
			w.Advance(3 * time.Minute)
			h := leader.View().Host(CloudName, host)
			if !h.Doubt.SameCode(note.NodeReachesHost("")) || w.servingBeside("worker", host) != 2 {
				t.Errorf("%+v", h)
			}
			w.Refuse(nil)
			w.Settle(time.Minute)
			return
		}
		t.Fatal("each host has a web server")
	})
}

// The host is lost at about the time at which its finding has lasted long enough to be told.
func TestAHostThatDiesWithItsNodeIsToldOnce(t *testing.T) {
	tier.Long(t)
	options := Options{Pace: 25, Limits: alertLimits, Findings: func(*alerting.Findings, time.Duration) {}}
	withStack(t, options, func(t *testing.T, w *World) {
		messages := w.alertTarget()
		m := w.Followers()[0]
		w.Kill(m)
		w.PowerOff(m.ID)
		w.Advance(3 * time.Minute)
		w.expectMessages(messages, 1, "after three minutes")
		if h := w.Leader().View().Host(CloudName, m.ID); h.LostSince == 0 {
			t.Errorf("it is not lost: %+v", h)
		}
		w.Advance(12 * time.Minute)
		w.expectMessages(messages, 1, "while the host is off")
		w.RestartAll()
		w.SwitchOn(m.ID)
		w.Advance(12 * time.Minute)
		w.expectMessages(messages, 2, "after its return")
	})
}
