package scheduler

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func warmPool(size int32, reuse bool) func(*autoscaling.GroupSpec) {
	return func(s *autoscaling.GroupSpec) {
		s.WarmPool = &autoscaling.WarmPoolSpec{Size: size, Mode: autoscaling.ParkPaused, Reuse: reuse}
	}
}

// reusedOnly makes a group with a pool and a list whose only instance goes in and out of the warm pool. Instances that
// are launched for the pool would be probed, and virtual time has no sockets.
func reusedOnly(s *autoscaling.GroupSpec) {
	warmPool(1, true)(s)
	withPoolAndList(s)
	s.Max = 1
}

func (f *fixture) waitForPool(g autoscaling.UID, serving, warmed int) {
	f.t.Helper()
	f.eventually(15*time.Minute, fmt.Sprintf("%d in service and %d warmed", serving, warmed), func() bool {
		return f.inState(g, autoscaling.InService) == serving && f.inState(g, autoscaling.Warmed) == warmed &&
			len(f.instances(g)) == serving+warmed
	})
}

// machineStates counts the provider's machines.
func (f *fixture) machineStates() string {
	listing, err := f.cloud.List(f.t.Context(), "", string(f.View().Cluster().ID))
	if err != nil {
		f.t.Fatal(err)
	}
	found := map[providers.MachineState]int{}
	for _, m := range listing.Machines {
		found[m.State]++
	}
	return fmt.Sprint(found)
}

func TestNoTimerIsBetweenARaisedDesiredAndTheRegistrationOfAWarmInstance(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { reusedOnly(s); s.MinUptime = new(5 * time.Second) })
		f.waitForPool(g, 1, 0)
		for range 3 {
			f.setDesired("web", 0)
			f.waitForPool(g, 0, 1)
			time.Sleep(time.Minute)
			if got := f.machineStates(); got != "map[PARKED:1]" || len(f.balancer.members("web"))+len(f.lists.members("db")) > 0 {
				t.Fatalf("machines %s, pool %v, list %v", got, f.balancer.members("web"), f.lists.members("db"))
			}
			f.setDesired("web", 1)
			synctest.Wait() // no time passes
			if got := f.machineStates(); got != "map[RUNNING:1]" || len(f.balancer.members("web")) != 1 || len(f.lists.members("db")) != 1 {
				t.Fatalf("machines %s\n%s", got, f.dump())
			}
			f.waitForPool(g, 1, 0)
		}
		if n := f.launched(g); n != 1 {
			t.Errorf("%d instances were launched", n)
		}
	})
}

// The calls take effect, or do not, but the leader that makes them never learns of it.
func TestANewLeaderContinuesEachStepOfTheWarmPool(t *testing.T) {
	tier.Long(t)
	for _, op := range []simtest.Op{simtest.OpEnsure, simtest.OpStart, simtest.OpPark, simtest.OpResume} {
		for _, worked := range []bool{false, true} {
			t.Run(fmt.Sprint(op, " worked=", worked), func(t *testing.T) {
				bubble.Test(t, func(t *testing.T) {
					cloud := newCloud(t)
					f := newFixture(t, options{cloud: cloud})
					f.configure()
					var called atomic.Bool
					fault := func(is simtest.Op, _, _ string) error {
						if is == op && !called.Swap(true) {
							time.Sleep(time.Second) // the term ends meanwhile
							return providers.Errorf(providers.UnknownOutcome, "no answer")
						}
						return nil
					}
					if worked {
						cloud.SetLostAnswer(fault)
					} else {
						cloud.SetFault(fault)
					}
					f.lead()
					defer func() { f.resign() }()
					g := f.group("web", 0, func(s *autoscaling.GroupSpec) { warmPool(1, false)(s); s.Max = 1 })
					if op == simtest.OpResume {
						f.waitForPool(g, 0, 1)
						f.setDesired("web", 1)
					}
					f.eventually(time.Minute, "the call is made", called.Load)
					f.lead()
					if op != simtest.OpResume {
						f.waitForPool(g, 0, 1)
						f.lead()
						time.Sleep(time.Minute)
						f.setDesired("web", 1)
					}
					f.waitForPool(g, 1, 0)
					time.Sleep(time.Minute)
					if got := f.machineStates(); got != "map[RUNNING:1]" || f.launched(g) != 1 {
						t.Errorf("machines %s\n%s", got, f.dump())
					}
				})
			})
		}
	}
}

func TestANewLeaderContinuesToParkAReusedInstance(t *testing.T) {
	tier.Long(t)
	for _, step := range []autoscaling.Step{autoscaling.StepDrain, autoscaling.StepRevoke} {
		bubble.Test(t, func(t *testing.T) {
			f := newFixture(t, options{})
			f.configure()
			f.lead()
			defer func() { f.resign() }()
			g := f.group("web", 1, reusedOnly)
			f.waitForPool(g, 1, 0)
			f.lists.fail(providers.Errorf(providers.Unavailable, "down"))
			f.setDesired("web", 0)
			f.eventually(time.Minute, "it is at "+step.String(), func() bool { return f.instances(g)[0].Step == step })
			f.resign()
			f.lists.fail(nil)
			f.lead()
			f.waitForPool(g, 0, 1)
			if got := f.machineStates(); got != "map[PARKED:1]" || f.launched(g) != 1 || len(f.lists.members("db")) > 0 {
				t.Errorf("machines %s\n%s", got, f.dump())
			}
		})
	}
}

func TestMachinesThatCannotBeParkedOrResumedOrEndAreReplaced(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		f := newFixture(t, options{cloud: cloud})
		fail := func(op simtest.Op, class providers.Class) {
			cloud.SetFault(func(is simtest.Op, _, _ string) error {
				if is == op {
					return providers.Errorf(class, "broken")
				}
				return nil
			})
		}
		f.configure()
		f.lead()
		defer f.resign()
		fail(simtest.OpPark, providers.Failed)
		g := f.group("web", 0, warmPool(1, false))
		time.Sleep(10 * time.Minute)
		if n := f.launched(g); n < 3 || n > 10 || f.condition(g, autoscaling.ConditionWarmPoolShort) == "" {
			t.Fatalf("%d launches\n%s", n, f.dump())
		}
		fail(simtest.OpResume, providers.Failed)
		f.waitForPool(g, 0, 1)

		first := f.instances(g)[0].ID
		kill(t, cloud, first)
		f.eventually(time.Minute, "it is terminated", func() bool { return f.View().Instance(g, first).State.Final() })
		f.waitForPool(g, 0, 1)

		second := f.instances(g)[0].ID
		f.setDesired("web", 1)
		f.waitForPool(g, 1, 1)
		if i := f.View().Instance(g, second); !i.State.Final() || i.Failure() == "" || f.machineStates() != "map[PARKED:1 RUNNING:1]" {
			t.Errorf("machines %s\n%s", f.machineStates(), f.dump())
		}
	})
}

func TestWarmInstancesLeaveDrainedAndSilentHosts(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default"}, "h2": {Zone: "default"}, "h3": {Zone: "default"}})
		f := hostedBy(t, cloud)
		f.lead()
		defer f.resign()
		g := f.group("web", 0, warmPool(3, false))
		f.waitForPool(g, 0, 3)
		f.drain("h1", nil)
		cloud.SwitchOff("h2", true)
		f.eventually(15*time.Minute, "three are parked on h3", func() bool {
			return len(slices.DeleteFunc(f.instances(g), func(i *autoscaling.Instance) bool {
				return i.State != autoscaling.Warmed || i.Host != "h3"
			})) == 3
		})
		cloud.SwitchOff("h2", false)
		f.waitForPool(g, 0, 3)
		if got := f.onHosts(); got != "map[h3:3]" {
			t.Errorf("the machines are on %s", got)
		}
	})
}

func TestWarmInstanceThatOthersResumeIsReplaced(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default"}})
		f := hostedBy(t, cloud)
		f.lead()
		defer f.resign()
		g := f.group("web", 0, warmPool(1, false))
		f.waitForPool(g, 0, 1)
		first := f.instances(g)[0]
		cluster := f.scheduler.State.View().Cluster()
		fence := providers.Fence{Cluster: string(cluster.ID), Incarnation: string(cluster.Incarnation), Epoch: 1}
		if _, err := cloud.Resume(t.Context(), fence, first.Host, string(first.ID)); err != nil {
			t.Fatal(err)
		}
		f.eventually(15*time.Minute, "another one is parked", func() bool {
			all := f.instances(g)
			return len(all) == 1 && all[0].State == autoscaling.Warmed && all[0].ID != first.ID
		})
	})
}

func TestWarmInstancesGiveWayOnFullHosts(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", MemoryMiB: 2000}, "h2": {Zone: "default", MemoryMiB: 2000}})
		f.lead()
		defer f.resign()
		web := f.group("web", 0, warmPool(4, false))
		f.waitForPool(web, 0, 4)
		api := f.group("api", 2, nil)
		f.waitForPool(api, 2, 0)
		f.waitForPool(web, 0, 2)
		f.drain(f.instances(api)[0].Host, nil)
		f.waitForPool(web, 0, 0)
		time.Sleep(time.Hour)
		f.waitForPool(api, 2, 0)
		if taken, _ := f.View().HostUse("", "sim", f.instances(api)[0].Host); taken.Instances != 2 || f.launched(web) != 4 {
			t.Errorf("the drain is not over, or the pool competes\n%s", f.dump())
		}
	})
}

// onLoopback is a cloud whose machines all have one address, and that parks them.
type onLoopback struct {
	addressed
	providers.Parker
}

func (c onLoopback) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	m, err := c.addressed.Start(ctx, fence, host, instance)
	m.Addresses = []string{c.address}
	return m, err
}

// It runs in real time, because it needs a socket.
func TestAnInstanceIsParkedWhenThePortOfItsBalancerAccepts(t *testing.T) {
	tier.Long(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	cloud := newCloud(t)
	// The port is the test's own, and nothing listens on it at this address yet.
	f := newFixture(t, options{cloud: onLoopback{addressed{cloud, "127.0.0.2"}, cloud}})
	port := listener.Addr().(*net.TCPAddr).Port
	f.configure()
	f.lead()
	defer f.resign()
	g := f.group("web", 0, func(s *autoscaling.GroupSpec) { reusedOnly(s); s.Balancers[0].Port = int32(port) })
	wait := func(what string, so func(*autoscaling.Instance) bool) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); !slices.ContainsFunc(f.instances(g), so); time.Sleep(5 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("not so: %s\n%s", what, f.dump())
			}
		}
	}
	wait("it is not ready", func(i *autoscaling.Instance) bool { return i.Step == autoscaling.StepCheck && i.ProbeChecked })
	if members := f.balancer.members("web"); len(members) > 0 {
		t.Errorf("the pool has %v", members)
	}
	ready, err := net.Listen("tcp", fmt.Sprint("127.0.0.2:", port))
	if err != nil {
		t.Fatal(err)
	}
	defer ready.Close()
	wait("it is parked", func(i *autoscaling.Instance) bool { return i.State == autoscaling.Warmed })
}

func (f *fixture) newVersion(configuration string) {
	f.must(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: configuration}
		edit := func(t *autoscaling.Template) { t.UserData += "x" }
		_, _, err := f.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
}

func TestANewVersionReachesAnIdleWarmPool(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 0, warmPool(1, false))
		f.waitForPool(g, 0, 1)
		time.Sleep(time.Minute)
		f.newVersion("app")
		time.Sleep(5 * time.Second)
		if all := f.instances(g); len(all) != 1 || all[0].Version != 2 {
			t.Error(f.dump())
		}
	})
}
