package virtual

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/scheduler"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// TestHostsUnderFaults lets hosts fail, shrink, drain and return while groups scale and leaders
// change. The invariants of the state, which hold after every commit, say that no decision
// overbooks a host. After each episode everything is at rest again.
func TestHostsUnderFaults(t *testing.T) {
	tier.Long(t)
	for _, seed := range []uint64{1, 2} {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) { soakHosts(t, seed) })
		})
	}
}

const hostMemory = 1000

func soakHosts(t *testing.T, seed uint64) {
	hosts := map[string]sim.HostSettings{}
	for n := range 6 {
		hosts[fmt.Sprintf("h%d", n)] = sim.HostSettings{Zone: []string{"a", "b"}[n%2], MemoryMiB: hostMemory}
	}
	s := &soaking{rng: rand.New(rand.NewPCG(seed, 1))}
	s.w = New(t, Options{
		Pace: 20, Lenient: true, Cloud: sim.Settings{LaunchDelay: 2 * time.Second, TerminateDelay: time.Second, Hosts: hosts, HostLostAfter: time.Minute},
		Limits: scheduler.Limits{ObserveInterval: 5 * time.Second, PoolInterval: 10 * time.Second, UsageInterval: time.Minute},
	})
	s.w.Configure("app", func(t *autoscaling.Template) { t.MemoryMiB = 200 })
	for _, id := range []string{"api", "web"} {
		s.w.Group(id, 4, func(g *autoscaling.GroupSpec) {
			g.Max, g.LaunchTimeout = soakMax, 2*time.Minute
			g.Zones = []autoscaling.Zone{{Name: "a"}, {Name: "b"}}
			g.Balancers[0].Pool = id
			g.HealthCheck.Types = []autoscaling.HealthType{autoscaling.HealthProvider, autoscaling.HealthBalancer}
			g.Pack, g.OnePerHost = id == "api" && seed%2 == 0, id == "web"
		})
	}
	defer func() {
		for _, d := range s.deeds {
			if t.Failed() {
				t.Log(d)
			}
		}
	}()
	for range 4 {
		s.deeds = nil
		for range 12 {
			s.hostAct()()
			s.w.Advance(time.Duration(s.rng.Int64N(int64(time.Minute))))
			s.w.CheckBooks()
		}
		s.mendHosts()
		s.w.Settle(45 * time.Minute)
	}
}

// hostAct picks something that happens to a host, to a group or to the leader.
func (s *soaking) hostAct() func() {
	ids, die := s.w.hostIDs(), s.rng.IntN(1000)
	id := ids[die%len(ids)]
	switch s.rng.IntN(9) {
	case 0:
		return func() { s.did("host %s is silent", id); s.w.SwitchOff(id) }
	case 1:
		return func() { s.did("host %s loses its power", id); s.w.PowerOff(id) }
	case 2:
		return func() { s.did("host %s responds", id); s.w.SwitchOn(id) }
	case 3:
		return func() {
			s.did("host %s has %d MiB", id, die)
			s.w.Resize(id, providers.Capacity{MemoryMiB: int64(1 + die)})
		}
	case 4:
		return func() {
			s.attempt("drain host "+id, func(tx *fsm.Tx) error {
				_, err := s.w.Ops.DrainHost(tx, control.DrainHostRequest{HostRequest: hostRequest(id), Parallel: int32(die % 3)})
				return err
			})
		}
	case 5:
		return func() {
			s.attempt(fmt.Sprintf("reserve %d MiB of host %s", die/2, id), func(tx *fsm.Tx) error {
				_, err := s.w.Ops.UpdateHost(tx, control.UpdateHostRequest{HostRequest: hostRequest(id), Settings: autoscaling.HostSettings{
					Reserved: autoscaling.Reserved{MemoryMiB: int64(die / 2)}, Overcommit: autoscaling.Overcommit{Memory: float64(die%20) / 10},
				}})
				return err
			})
		}
	case 6:
		return s.toNode("kill", (*World).Kill, die)
	}
	group := []string{"api", "web"}[die%2]
	return func() {
		s.attempt(fmt.Sprintf("set %s to %d", group, die%6), func(tx *fsm.Tx) error {
			_, err := s.w.Ops.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{Name: groupName(group), Desired: int32(die % 6)})
			return err
		})
	}
}

// mendHosts gives all hosts back, with all their room.
func (s *soaking) mendHosts() {
	s.did("everything is mended")
	s.heal()
	for _, id := range s.w.hostIDs() {
		s.w.SwitchOn(id)
		s.w.Resize(id, providers.Capacity{MemoryMiB: hostMemory})
		s.attempt("uncordon host "+id, func(tx *fsm.Tx) error {
			if _, err := s.w.Ops.UpdateHost(tx, control.UpdateHostRequest{HostRequest: hostRequest(id)}); err != nil {
				return err
			}
			_, err := s.w.Ops.UncordonHost(tx, hostRequest(id))
			return err
		})
	}
}

// A leader that dies in the middle of a drain leaves its successor all that it needs to go on.
func TestDrainGoesOnUnderANewLeader(t *testing.T) {
	tier.Long(t)
	hosts := map[string]sim.HostSettings{}
	for _, id := range []string{"h1", "h2", "h3"} {
		hosts[id] = sim.HostSettings{Zone: "default", Instances: 9}
	}
	inWorld(t, Options{Cloud: sim.Settings{LaunchDelay: 2 * time.Second, Hosts: hosts}}, func(t *testing.T, w *World) {
		w.Group("web", 9, nil)
		w.Settle(time.Minute)
		w.Advance(15 * time.Second)
		w.must("drain h1", func(tx *fsm.Tx) (string, error) {
			_, err := w.Ops.DrainHost(tx, control.DrainHostRequest{HostRequest: hostRequest("h1"), Parallel: 1})
			return "", err
		})
		w.Within(time.Minute, "the first one moves", func() bool { return w.Leader().View().Counts(w.GroupRecord("web").UID).Replacing == 1 })
		w.Kill(w.Leader())
		w.Within(10*time.Minute, "h1 is empty", func() bool { return w.On("h1") == 0 })
		w.RestartAll()
		w.Settle(time.Minute)
	})
}
