package scheduler

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// afterLoss is a time by which a silent host is lost, and its instances are replaced.
const afterLoss = providers.DefaultHostLostAfter + 30*time.Second

// unchecked has three hosts, and a group of workers without a health check, one on each.
type unchecked struct {
	*fixture
	sim     *simtest.Cloud
	workers autoscaling.UID
	peer    *fakePeer
}

// fakePeer is one other node. It is down while it has no answer.
type fakePeer struct {
	answer atomic.Pointer[autoscaling.Reach]
}

func (*fakePeer) Others() []string { return []string{"n2"} }

func (p *fakePeer) AskAboutHost(context.Context, string, string, string) (autoscaling.Reach, error) {
	if reach := p.answer.Load(); reach != nil {
		return *reach, nil
	}
	return 0, errors.New("no route")
}

func testUnchecked(t *testing.T, name string, test func(*testing.T, *unchecked)) {
	t.Run(name, func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			host := sim.HostSettings{Zone: "default", Instances: 9}
			u := &unchecked{sim: cloudWithHosts(t, simHosts{"h1": host, "h2": host, "h3": host}), peer: &fakePeer{}}
			u.fixture = hostedBy(t, u.sim)
			u.peer.answer.Store(new(autoscaling.ReachFailed))
			u.scheduler.Peers = u.peer
			u.lead()
			defer func() { u.resign() }()
			u.eventually(time.Minute, "the hosts are known", func() bool { return u.hostIs("h3") != nil })
			u.workers = u.serving("worker", 3, nil)
			test(t, u)
		})
	})
}

// serving creates a group, and waits for its instances.
func (u *unchecked) serving(id string, n int32, change func(*autoscaling.GroupSpec)) autoscaling.UID {
	g := u.group(id, n, change)
	u.eventually(time.Minute, id+" serves", func() bool { return u.inState(g, autoscaling.InService) == int(n) })
	return g
}

// elsewhere returns how many instances of the group are in service on other hosts.
func (u *unchecked) elsewhere(g autoscaling.UID, host string) int {
	return u.inState(g, autoscaling.InService) - len(u.on(g, host))
}

func (u *unchecked) expectWorkers(host string, want int, when string) {
	u.t.Helper()
	if got := u.elsewhere(u.workers, host); got != want {
		u.t.Fatalf("%s, %d workers are on other hosts, want %d: %+v\n%s", when, got, want, u.hostIs(host), u.dump())
	}
}

func TestWorkersOfADeadHostAreReplaced(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "after host-lost-after", func(_ *testing.T, u *unchecked) {
		u.sim.SwitchOff("h1", true)
		time.Sleep(providers.DefaultHostLostAfter - 10*time.Second)
		u.expectWorkers("h1", 2, "before the time")
		time.Sleep(20 * time.Second)
		u.expectWorkers("h1", 3, "after it")
	})
	testUnchecked(t, "although a node died with it", func(_ *testing.T, u *unchecked) {
		u.peer.answer.Store(nil)
		u.sim.SwitchOff("h1", true)
		time.Sleep(afterLoss)
		u.expectWorkers("h1", 3, "after the time")
	})
	testUnchecked(t, "by the next leader", func(_ *testing.T, u *unchecked) {
		u.sim.SwitchOff("h1", true)
		time.Sleep(time.Minute)
		u.lead()
		time.Sleep(afterLoss)
		u.expectWorkers("h1", 3, "after the time")
	})
	testUnchecked(t, "unless two hosts fall silent together", func(t *testing.T, u *unchecked) {
		u.sim.SwitchOff("h1", true)
		u.sim.SwitchOff("h2", true)
		time.Sleep(2 * afterLoss)
		if u.hostIs("h1").LostSince != 0 || u.View().Counts(u.workers).Live != 3 {
			t.Errorf("%+v", u.hostIs("h1"))
		}
	})
}

func TestOtherNodesHaveASayAboutASilentHost(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "one reaches it", func(t *testing.T, u *unchecked) {
		u.peer.answer.Store(new(autoscaling.ReachSucceeded))
		u.sim.SwitchOff("h1", true)
		time.Sleep(2 * afterLoss)
		if got := u.hostIs("h1").Doubt; got != note.NodeReachesHost("n2") {
			t.Errorf("the doubt is %q", got)
		}
		u.peer.answer.Store(nil)
		time.Sleep(time.Minute)
		u.expectWorkers("h1", 2, "while that node restarts")
		time.Sleep(afterLoss)
		u.expectWorkers("h1", 3, "long after any node has reached it")
	})
	testUnchecked(t, "one cannot tell", func(t *testing.T, u *unchecked) {
		u.peer.answer.Store(new(autoscaling.ReachUnknown))
		u.sim.SwitchOff("h1", true)
		time.Sleep(2 * afterLoss)
		if got := u.hostIs("h1").Doubt; got != note.NodeHasNotSaid("n2") {
			t.Errorf("the doubt is %q", got)
		}
		u.expectWorkers("h1", 2, "without its answer")
	})
	testUnchecked(t, "a failing check needs no answer", func(_ *testing.T, u *unchecked) {
		u.peer.answer.Store(new(autoscaling.ReachUnknown))
		u.checksFail(u.serving("web", 3, checkedByPool), "h1")
		u.sim.SwitchOff("h1", true)
		time.Sleep(afterLoss)
		u.expectWorkers("h1", 3, "after the time")
	})
}

func checkedByPool(s *autoscaling.GroupSpec) {
	withPoolAndList(s)
	s.Balancers[0].Port = 8080
}

func maxOne(s *autoscaling.GroupSpec) { s.Max = 1 }

func TestGroupsThatASecondInstanceMightHarmWaitForAPerson(t *testing.T) {
	tier.Long(t)
	for name, change := range map[string]func(*autoscaling.GroupSpec){
		"max_size 1":          maxOne,
		"a volume":            func(s *autoscaling.GroupSpec) { s.Configuration.ID = "data" },
		"replace_unknown off": func(s *autoscaling.GroupSpec) { s.KeepUnknown = true },
	} {
		testUnchecked(t, name, func(t *testing.T, u *unchecked) {
			u.must(func(tx *fsm.Tx) error {
				_, _, err := u.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
					Namespace: "default", NewMeta: control.NewMeta{ID: "data"},
					Template: autoscaling.Template{Provider: "sim", ProviderConfig: []byte(`{"volumes":["d:/data"]}`)},
				})
				return err
			})
			u.resign()
			u.scheduler.Compute["sim"] = mounting{u.sim}
			u.lead()
			g := u.serving("one", 1, change)
			first := u.instances(g)[0]
			u.sim.SwitchOff(first.Host, true)
			time.Sleep(2 * afterLoss)
			u.expectWorkers(first.Host, 3, "beside the group that waits")
			if all := u.instances(g); len(all) != 1 || all[0].HostLost {
				t.Fatalf("it did not wait: %s", u.dump())
			}
			u.loseHost(first.Host, u.View().Group(g).KeepUnknown)
			u.eventually(time.Minute, "it is replaced", func() bool { return u.elsewhere(g, first.Host) == 1 })
		})
	}
	testUnchecked(t, "unless a check on the host fails", func(t *testing.T, u *unchecked) {
		web := u.serving("web", 3, checkedByPool)
		g := u.serving("one", 1, maxOne)
		host := u.instances(g)[0].Host
		u.checksFail(web, host)
		u.sim.SwitchOff(host, true)
		time.Sleep(afterLoss)
		if u.elsewhere(g, host) != 1 {
			t.Error(u.dump())
		}
	})
	testUnchecked(t, "and their host keeps its power", func(t *testing.T, u *unchecked) {
		fencer := &fencingCloud{Cloud: u.sim}
		u.resign()
		u.scheduler.Compute["sim"] = fencer
		u.lead()
		host := u.instances(u.serving("one", 1, maxOne))[0].Host
		u.sim.SwitchOff(host, true)
		time.Sleep(2 * afterLoss)
		u.expectWorkers(host, 3, "after the time")
		if n := fencer.calls.Load(); n != 0 {
			t.Errorf("it was fenced %d times", n)
		}
	})
}

func TestAnExclusiveGroupFailsOverWithAMachineFromBeforeTheUpgrade(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "alone on its host", func(t *testing.T, u *unchecked) {
		u.setDesired("worker", 0)
		g := u.serving("one", 1, func(s *autoscaling.GroupSpec) { s.Max, s.Exclusive = 1, true })
		old := u.instances(g)[0]
		u.must(func(tx *fsm.Tx) error {
			tx.ChangeGroup(g, func(g *autoscaling.Group) bool { g.Failover = true; return true })
			return nil
		})
		time.Sleep(time.Minute)
		u.sim.SwitchOff(old.Host, true)
		time.Sleep(afterLoss)
		if u.inState(g, autoscaling.InService) != 1 || !u.View().Instance(g, old.ID).State.LeavingForGood() {
			t.Fatal(u.dump())
		}
		u.sim.SwitchOff(old.Host, false)
		u.eventually(time.Minute, "it is gone", func() bool { return u.View().Instance(g, old.ID).State.Final() })
	})
}

func TestAReplacedWorkerIsStoppedBeforeItIsRemovedWhenItsHostReturns(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "its machine ran on", func(t *testing.T, u *unchecked) {
		old := u.on(u.workers, "h1")[0]
		u.sim.SwitchOff("h1", true)
		time.Sleep(afterLoss)
		u.expectWorkers("h1", 3, "after the time")
		var mu sync.Mutex
		var calls []simtest.Op
		u.sim.SetFault(func(op simtest.Op, _, _ string) error {
			mu.Lock()
			defer mu.Unlock()
			if op == simtest.OpStop || op == simtest.OpRemove {
				calls = append(calls, op)
			}
			return nil
		})
		u.sim.SwitchOff("h1", false)
		u.eventually(10*time.Second, "it is gone", func() bool { return u.View().Instance(u.workers, old.ID).State.Final() })
		if !slices.Equal(calls, []simtest.Op{simtest.OpStop, simtest.OpRemove}) {
			t.Errorf("the calls were %v", calls)
		}
		u.expectWorkers("h1", 3, "after its return")
	})
}

func TestARestoredSilenceDoesNotMakeAHostLost(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "its time starts again", func(t *testing.T, u *unchecked) {
		u.sim.SwitchOff("h1", true)
		time.Sleep(time.Minute)
		saved := u.View()
		u.sim.SwitchOff("h1", false)
		time.Sleep(2 * afterLoss)
		u.resign()
		u.replace(upkeep.Restore(saved))
		u.replace(upkeep.ConfirmRestore(true, u.scheduler.ListHeld(t.Context(), u.View())))
		u.sim.SwitchOff("h1", true)
		u.lead()
		time.Sleep(time.Minute)
		u.expectWorkers("h1", 2, "a minute after the restore")
		time.Sleep(afterLoss)
		u.expectWorkers("h1", 3, "after the time")
	})
}

func TestAHostThatRebootsTwiceIsNotCordoned(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "without a check", func(t *testing.T, u *unchecked) {
		for range 2 {
			u.sim.SwitchOff("h1", true)
			u.eventually(afterLoss, "it is lost", func() bool { return u.hostIs("h1").LostSince != 0 })
			u.sim.SwitchOff("h1", false)
			u.eventually(time.Minute, "it is open", func() bool { return u.hostIs("h1").IsOpen() })
		}
	})
}

func TestAJobOnASilentHostHasUntilItsTimeout(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "and then holds up no other", func(t *testing.T, u *unchecked) {
		u.must(func(tx *fsm.Tx) error {
			spec := autoscaling.JobSpec{Command: []string{"sleep", "7200"}, Timeout: 3 * afterLoss}
			_, err := u.ops.RunJob(tx, control.RunJobRequest{Group: control.GroupName{Namespace: "default", ID: "worker"}, Spec: spec})
			return err
		})
		job := func() *autoscaling.Instance { return slices.Collect(u.View().Jobs(u.workers))[0] }
		u.eventually(time.Minute, "it runs", func() bool { return job().State == autoscaling.InService })
		u.sim.SwitchOff(job().Host, true)
		time.Sleep(2 * afterLoss)
		u.expectWorkers(job().Host, 3, "beside the job")
		if !job().JobIsUnderWay() || job().Job.Result != "" {
			t.Errorf("before its timeout: %+v", job().Job)
		}
		time.Sleep(2 * afterLoss)
		if job().JobIsUnderWay() || job().Job.Result != autoscaling.JobUnknown {
			t.Errorf("after its timeout: %+v", job().Job)
		}
	})
}

func TestAWitnessListsTheHostItself(t *testing.T) {
	tier.Long(t)
	testUnchecked(t, "sim", func(t *testing.T, u *unchecked) {
		cloud := &emptiedHost{Cloud: u.sim}
		w := NewWitness(map[string]providers.Compute{"sim": cloud}, u.View)
		go func() { _ = w.Run(t.Context()) }()
		expect := func(provider, host string, want autoscaling.Reach) {
			t.Helper()
			time.Sleep(reachExpiry)
			first := w.Reach(provider, host)
			time.Sleep(time.Second)
			if got := w.Reach(provider, host); first != autoscaling.ReachPending || got != want {
				t.Errorf("%s/%s: got %d and then %d, want %d", provider, host, first, got, want)
			}
		}
		expect("sim", "h1", autoscaling.ReachSucceeded)
		expect("sim", "h9", autoscaling.ReachFailed)
		expect("other", "h1", autoscaling.ReachFailed)
		cloud.emptied.Store(true)
		expect("sim", "h1", autoscaling.ReachFailed)
		u.sim.SwitchOff("h2", true)
		expect("sim", "h2", autoscaling.ReachFailed)
	})
}
