package scheduler

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// remote is a platform with a budget, whose listings may be empty or throttled.
type remote struct {
	providers.Compute
	sim    *simtest.Cloud
	budget *providers.Budget
	finds  bool

	empty, throttled       atomic.Bool
	lists, asked, requests atomic.Int64
}

func (r *remote) ListPause() time.Duration { return r.budget.ListPause() }

func (r *remote) spend(p providers.Priority, n int) error {
	err := r.budget.Take(p, n)
	if err == nil {
		r.requests.Add(int64(n))
	}
	return err
}

func (r *remote) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	if r.lists.Add(1); r.throttled.Load() {
		return providers.Listing{}, &providers.Error{Class: providers.Throttled, Message: "slow down", RetryAfter: time.Minute}
	}
	l, err := r.Compute.List(ctx, host, cluster)
	if r.empty.Load() {
		l.Machines = nil
	}
	return l, cmp.Or(r.spend(providers.PriorityProgress, 1), err)
}

func (r *remote) Ensure(ctx context.Context, f providers.Fence, s providers.MachineSpec) (providers.Machine, error) {
	if err := r.spend(providers.PriorityNew, 6); err != nil {
		return providers.Machine{}, err
	}
	return r.Compute.Ensure(ctx, f, s)
}

func (r *remote) FindMachine(ctx context.Context, host, id string) (providers.Machine, error) {
	if !r.finds {
		return providers.Machine{}, errors.ErrUnsupported
	}
	r.asked.Add(1)
	return r.sim.Inspect(ctx, host, id)
}

// onRemote runs a test with a group whose instances are in service.
func onRemote(t *testing.T, r *remote, size int32, test func(*testing.T, *fixture, autoscaling.UID)) {
	bubble.Test(t, func(t *testing.T) {
		r.sim = newCloud(t)
		r.Compute = r.sim
		f := newFixture(t, options{cloud: r})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", size, func(s *autoscaling.GroupSpec) { s.Max = 100 })
		time.Sleep(time.Minute)
		test(t, f, g)
	})
}

func wantReplaced(t *testing.T, f *fixture, g autoscaling.UID, after time.Duration, want int32) {
	t.Helper()
	time.Sleep(after)
	if got := f.View().Counts(g).ByState[autoscaling.Terminated]; got != want {
		t.Fatalf("%d instances have ended after %s, want %d", got, after, want)
	}
}

func vanish(t *testing.T, r *remote, instances ...*autoscaling.Instance) {
	for _, i := range instances {
		if ok, err := r.sim.Vanish(string(i.ID)); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
}

func TestOnlyALossOfMostMachinesHasToLast(t *testing.T) {
	tier.Long(t)
	r := &remote{}
	onRemote(t, r, 4, func(t *testing.T, f *fixture, g autoscaling.UID) {
		for range 2 { // the time starts again
			r.empty.Store(true)
			time.Sleep(50 * time.Second)
			r.empty.Store(false)
			wantReplaced(t, f, g, 10*time.Second, 0)
		}
		vanish(t, r, f.instances(g)[:2]...)
		wantReplaced(t, f, g, 10*time.Second, 2)
		vanish(t, r, f.instances(g)[:3]...)
		wantReplaced(t, f, g, 55*time.Second, 2)
		wantReplaced(t, f, g, 15*time.Second, 5)
	})
}

func TestAnUnlistedMachineIsAskedFor(t *testing.T) {
	tier.Long(t)
	r := &remote{finds: true}
	onRemote(t, r, 4, func(t *testing.T, f *fixture, g autoscaling.UID) {
		r.empty.Store(true)
		wantReplaced(t, f, g, 5*time.Minute, 0)
		if r.asked.Load() > r.lists.Load() {
			t.Errorf("%d questions for %d listings", r.asked.Load(), r.lists.Load())
		}
		vanish(t, r, f.instances(g)[3])
		kill(t, r.sim, f.instances(g)[2].ID)
		wantReplaced(t, f, g, 30*time.Second, 2)
		r.empty.Store(false)
		vanish(t, r, f.instances(g)...)
		wantReplaced(t, f, g, 10*time.Second, 6)
	})
}

func TestAThrottledProviderIsLeftAloneAndIsNotDown(t *testing.T) {
	tier.Long(t)
	r := &remote{}
	onRemote(t, r, 2, func(t *testing.T, f *fixture, g autoscaling.UID) {
		isDown := func() bool { return assess.HasCondition(f.View().Group(g), autoscaling.ConditionProviderDown) }
		r.throttled.Store(true)
		r.lists.Store(0)
		if time.Sleep(9 * time.Minute); isDown() || r.lists.Load() > 10 {
			t.Fatalf("%d listings, down: %t", r.lists.Load(), isDown())
		}
		f.eventually(5*time.Minute, "a lasting refusal is shown", isDown)
		r.throttled.Store(false)
		f.eventually(2*time.Minute, "it is back", func() bool { return !isDown() })
	})
}

func TestLaunchesBeyondTheBudgetWaitAndAnIdleProviderIsListedRarely(t *testing.T) {
	tier.Long(t)
	r := &remote{budget: providers.NewBudget(1200)}
	onRemote(t, r, 100, func(t *testing.T, f *fixture, g autoscaling.UID) {
		wantReplaced(t, f, g, 59*time.Minute, 0)
		if n := f.inState(g, autoscaling.InService); n != 100 || r.requests.Load() > 1200 {
			t.Fatalf("%d in service with %d requests", n, r.requests.Load())
		}
		r.lists.Store(0)
		if time.Sleep(10 * time.Minute); r.lists.Load() < 19 || r.lists.Load() > 21 {
			t.Errorf("%d listings in 10 idle minutes", r.lists.Load())
		}
	})
}
