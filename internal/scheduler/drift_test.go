package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// repairs returns the sentences of the events about drift, and forgets them.
func (f *fixture) repairs(last *uint64) (all []string) {
	for e := range f.View().Events(*last) {
		*last = e.Index
		if e.Type == autoscaling.EventDriftRepaired {
			all = append(all, e.GroupID+": "+e.Message.String())
		}
	}
	return all
}

func TestWhatOthersChangeInListsAndPoolsIsRepairedAndReported(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 3, withPoolAndList)
		f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		f.setDesired("web", 5)
		f.eventually(time.Minute, "more in service", func() bool { return f.inState(g, autoscaling.InService) == 5 })
		f.setDesired("web", 2)
		f.eventually(10*time.Minute, "fewer in service", func() bool { return f.idle(g) })
		f.lead()
		time.Sleep(10 * time.Minute)
		var last uint64
		if got := f.repairs(&last); len(got) > 0 {
			t.Fatalf("the service's own changes count as drift: %q", got)
		}

		lost := f.instances(g)[0].ID
		breakBoth := func() {
			f.balancer.set(func() { f.balancer.targets["web"] = f.balancer.targets["web"][:1] })
			f.lists.mu.Lock()
			defer f.lists.mu.Unlock()
			f.lists.entries["db"] = f.lists.entries["db"][1:]
		}
		want := func(when string) {
			t.Helper()
			var got []string
			f.eventually(2*time.Minute, "both repaired "+when, func() bool {
				got = append(got, f.repairs(&last)...)
				return len(got) == 2 && len(f.balancer.members("web")) == 2 && len(f.lists.members("db")) == 2
			})
			if all := strings.Join(got, "\n"); !strings.Contains(all, "web: access list files/db was changed by others and is written again; it lacked "+string(lost)) ||
				!strings.Contains(all, "web: pool edge/web was changed by others, or lost, and is written again; it lacked i-") {
				t.Errorf("%s:\n%s", when, all)
			}
		}
		breakBoth()
		want("by the leader's own check")
		f.resign()
		breakBoth()
		f.lead()
		want("by a new leader")
		time.Sleep(time.Second)
		breakBoth()
		began := time.Now()
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.ReconcileGroup(tx, control.GroupRequest{Name: control.GroupName{Namespace: "default", ID: "web"}})
			return err
		})
		want("on demand")
		if took := time.Since(began); took > time.Second {
			t.Errorf("on demand, the repair took %s", took)
		}
	})
}
