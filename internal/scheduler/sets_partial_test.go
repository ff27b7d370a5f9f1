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
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// firstInstance picks the first instance that it is asked about, until it is cured.
type firstInstance struct {
	id    atomic.Value
	cured atomic.Bool
}

func (r *firstInstance) is(instance string) bool {
	r.id.CompareAndSwap(nil, instance)
	return !r.cured.Load() && r.id.Load() == instance
}

type rejectingLists struct {
	*fakeLists
	first *firstInstance
}

func (l rejectingLists) SetEntries(ctx context.Context, fence providers.Fence, list string, entries []providers.Entry) error {
	var partial providers.Partial
	entries = slices.DeleteFunc(slices.Clone(entries), func(e providers.Entry) bool {
		if l.first.is(e.Instance) {
			partial.Reject(e.Address, errors.New("not this one"))
		}
		return l.first.is(e.Instance)
	})
	return errors.Join(l.fakeLists.SetEntries(ctx, fence, list, entries), partial.Err())
}

type rejectingBalancer struct {
	*fakeBalancer
	first *firstInstance
}

func (b rejectingBalancer) SetTargets(ctx context.Context, fence providers.Fence, pool string, set providers.TargetSet) error {
	var partial providers.Partial
	set.Targets = slices.DeleteFunc(slices.Clone(set.Targets), func(t providers.Target) bool {
		if b.first.is(t.Instance) {
			partial.Reject(t.Instance, errors.New("not this one"))
		}
		return b.first.is(t.Instance)
	})
	return errors.Join(b.fakeBalancer.SetTargets(ctx, fence, pool, set), partial.Err())
}

func TestRejectedInstanceHoldsUpNoOther(t *testing.T) {
	tier.Long(t)
	for _, name := range []string{"list cured", "list left", "pool cured", "pool left"} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				f, first := newFixture(t, options{}), &firstInstance{}
				want := "access list files/db: not this one"
				if strings.HasPrefix(name, "list") {
					f.scheduler.AccessLists["files"] = rejectingLists{f.lists, first}
				} else {
					f.scheduler.Balancers["edge"], want = rejectingBalancer{f.balancer, first}, "pool edge/web: not this one"
				}
				f.configure()
				f.lead()
				defer func() { f.resign() }()
				b := f.group("b", 1, withPoolAndList)
				f.eventually(10*time.Second, "b has the reason", func() bool {
					all := f.instances(b)
					return len(all) == 1 && all[0].StatusReason.String() == want
				})
				time.Sleep(time.Minute) // the backoff is at its longest
				a := f.group("a", 2, withPoolAndList)
				f.eventually(5*time.Second, "a serves", func() bool { return f.inState(a, autoscaling.InService) == 2 })
				f.setDesired("a", 1)
				f.eventually(5*time.Second, "one of a is gone", func() bool { return f.inState(a, autoscaling.Terminated) == 1 })
				if f.inState(b, autoscaling.InService) != 0 || strings.Contains(f.story(0), string(autoscaling.EventDriftRepaired)) {
					t.Fatalf("the rejected instance serves, or counts as drift:\n%s", f.dump())
				}
				if strings.HasSuffix(name, "left") {
					f.setDesired("b", 0)
					f.eventually(5*time.Second, "b is empty", func() bool { return len(f.instances(b)) == 0 })
					return
				}
				first.cured.Store(true)
				f.eventually(35*time.Second, "b serves", func() bool { return f.inState(b, autoscaling.InService) == 1 })
			})
		})
	}
}

// lingeringLists cannot terminate the sessions of any address that leaves.
type lingeringLists struct{ *fakeLists }

func (l lingeringLists) SetEntries(ctx context.Context, fence providers.Fence, list string, entries []providers.Entry) error {
	var partial providers.Partial
	l.mu.Lock()
	for _, e := range l.entries[list] {
		if !slices.Contains(entries, e) {
			partial.Linger(e.Address, errors.New("a session goes on"))
		}
	}
	l.mu.Unlock()
	return errors.Join(l.fakeLists.SetEntries(ctx, fence, list, entries), partial.Err())
}

func TestLingeringSessionIsNotedAndItsInstanceLeaves(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.scheduler.AccessLists["files"] = lingeringLists{f.lists}
		f.configure()
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, withPoolAndList)
		f.eventually(10*time.Second, "two serve", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		f.setDesired("web", 1)
		f.eventually(10*time.Second, "one is gone", func() bool { return f.inState(g, autoscaling.Terminated) == 1 })
		var notes []string
		for a := range f.View().Activities(g) {
			for _, n := range a.Notes {
				notes = append(notes, n.String())
			}
		}
		if want := []string{"access list files/db: a session goes on"}; !slices.Equal(notes, want) {
			t.Errorf("the activities' notes are %q, want %q", notes, want)
		}
	})
}
