package scheduler

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

const testIdleTime = 20 * time.Second

// holdingBalancer reports the demand that the test sets.
type holdingBalancer struct {
	*fakeBalancer
	changed chan struct{}

	mu       sync.Mutex
	groups   map[string]providers.Demand
	complete bool
}

func (b *holdingBalancer) Demand(string, time.Duration) (map[string]providers.Demand, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.groups, b.complete
}

func (b *holdingBalancer) WatchStatus() func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-b.changed:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// sleeping is a leader with the group "web", which scales to zero.
type sleeping struct {
	ruled
	edge *holdingBalancer
}

func withSleeper(t *testing.T, desired int32, test func(*testing.T, sleeping)) {
	t.Helper()
	bubble.Test(t, func(t *testing.T) {
		f := newRuleFixture(t, options{})
		edge := &holdingBalancer{fakeBalancer: f.balancer, changed: make(chan struct{}, 1), complete: true}
		f.scheduler.Balancers["edge"] = edge
		f.lead()
		defer f.resign()
		test(t, sleeping{edge: edge, ruled: ruled{f, f.group("web", desired, func(s *autoscaling.GroupSpec) {
			withPoolAndList(s)
			s.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: testIdleTime, HoldTimeout: time.Minute}
		})}})
	})
}

func (f sleeping) report(d providers.Demand, complete bool) {
	f.edge.mu.Lock()
	f.edge.groups, f.edge.complete = map[string]providers.Demand{string(f.web): d}, complete
	f.edge.mu.Unlock()
	select {
	case f.edge.changed <- struct{}{}:
	default:
	}
}

func (f sleeping) wantAfter(d time.Duration, desired int32, when string) {
	f.t.Helper()
	time.Sleep(d)
	if synctest.Wait(); f.desired() != desired {
		f.t.Fatalf("%s: desired is %d, want %d\n%s", when, f.desired(), desired, f.dump())
	}
}

func TestAGroupSleepsAfterItsIdleTimeWithoutInterruption(t *testing.T) {
	tier.Long(t)
	const almost = testIdleTime - time.Second
	withSleeper(t, 2, func(t *testing.T, f sleeping) {
		f.wantAfter(almost, 2, "new")
		f.report(providers.Demand{Requests: 1}, true)
		f.wantAfter(almost, 2, "after a request")
		f.report(providers.Demand{Requests: 1, Open: 1}, true)
		f.wantAfter(2*testIdleTime, 2, "during a stream")
		f.report(providers.Demand{Requests: 1}, false)
		f.wantAfter(2*testIdleTime, 2, "while a node does not report")
		f.report(providers.Demand{Requests: 1}, true)
		f.wantAfter(almost, 2, "after all have reported")
		f.setDesired("web", 1)
		f.wantAfter(almost, 1, "after a change of desired")
		f.lead()
		f.wantAfter(almost, 1, "with a new leader")
		f.wantAfter(time.Second+idleInterval, 0, "idle")
	})
}

func TestAHeldRequestWakesAGroupWithoutDelay(t *testing.T) {
	tier.Long(t)
	withSleeper(t, 0, func(t *testing.T, f sleeping) {
		f.wantAfter(time.Minute+time.Millisecond, 0, "without a request")
		f.report(providers.Demand{Requests: 1, Open: 1, Held: 1}, true)
		f.wantAfter(0, 1, "with a held request")
		f.report(providers.Demand{Requests: 1}, true)
		f.wantAfter(2*testIdleTime, 0, "idle")
		f.resign()
		f.report(providers.Demand{Requests: 2, Open: 1, Held: 1}, false)
		f.lead()
		f.wantAfter(0, 1, "with a new leader that not all nodes have reported to")
	})
}

func TestARefusedWakeIsRecordedOnceAndRetriedSlowly(t *testing.T) {
	tier.Long(t)
	withSleeper(t, 0, func(t *testing.T, f sleeping) {
		f.changeGroup(func(g *autoscaling.Group) { g.Suspended = []autoscaling.Process{autoscaling.ProcessLaunch} })
		f.report(providers.Demand{Requests: 1, Open: 1, Held: 1}, true)
		f.wantAfter(10*time.Second, 0, "suspended")
		if f.countActivities(isRejected) != 1 || f.countActivities(func(a *autoscaling.Activity) bool { return a.Repeats > 11 }) > 0 {
			t.Fatal(f.dump())
		}
		f.changeGroup(func(g *autoscaling.Group) { g.Suspended = nil })
		f.wantAfter(demandRetry+idleInterval, 1, "resumed")
	})
}

func TestAContinuousRuleNeitherWakesAGroupNorTakesItsLastInstance(t *testing.T) {
	tier.Long(t)
	withSleeper(t, 0, func(t *testing.T, f sleeping) {
		rule := followsLoad(10)
		rule.Load.ScaleInWindow, rule.Load.IdleAfter = 10*time.Second, 10*time.Second
		f.createRule("web", "load", rule)
		f.serve(30, 30*time.Second)
		f.wantAfter(0, 0, "asleep with load")
		f.report(providers.Demand{Requests: 1, Open: 1, Held: 1}, true)
		f.wantAfter(0, 1, "woken")
		f.putSample(f.web, "m", 30)
		f.wantAfter(time.Second, 3, "awake with load")
		f.report(providers.Demand{Requests: 1, Open: 1}, true)
		f.serve(0, time.Minute)
		f.wantAfter(0, 1, "without load")
	})
}

func TestTheTimeAsleepDoesNotCountForABlindRule(t *testing.T) {
	tier.Long(t)
	withSleeper(t, 0, func(t *testing.T, f sleeping) {
		rule := followsLoad(10)
		rule.WhenBlind = &autoscaling.BlindPolicy{Policy: autoscaling.BlindMax, After: time.Minute}
		f.createRule("web", "load", rule)
		f.wantAfter(2*time.Minute, 0, "asleep")
		f.report(providers.Demand{Requests: 1, Open: 1, Held: 1}, true)
		f.wantAfter(30*time.Second, 1, "just woken")
		f.wantAfter(time.Minute, 10, "awake and blind")
	})
}

func TestAWindowWakesAGroupAndKeepsItAwake(t *testing.T) {
	tier.Long(t)
	withSleeper(t, 0, func(t *testing.T, f sleeping) {
		f.createRule("web", "morning", keepsWindow("1 0 * * *", 2*time.Minute, 2))
		f.wantAfter(59*time.Second, 0, "before the window")
		f.wantAfter(2*time.Second, 2, "at its start")
		f.wantAfter(118*time.Second, 2, "at its end")
		f.wantAfter(2*testIdleTime, 0, "after it")
		if n := f.countActivities(func(a *autoscaling.Activity) bool { return a.Kind == autoscaling.ScaleOut }); n != 1 {
			t.Errorf("%d scale-outs\n%s", n, f.dump())
		}
	})
}
