package scheduler

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// A leader dies after it has written some portions of a large change. The next one writes the
// others, in the same activity.
func TestNewLeaderContinuesWithPortions(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{quick: true})
		f.configure()
		g := f.group("web", 0, func(s *autoscaling.GroupSpec) { s.Max = 3000 })
		for n, to := range []int{2600, 5} {
			f.setDesired("web", int32(to))
			portions := upkeep.Portions(f.View().Reader, f.ops.Platform, g, f.Now(), nil)
			if len(portions) < 2 {
				t.Fatalf("a change to %d leaves %d portions", to, len(portions))
			}
			f.must(func(tx *fsm.Tx) error { portions[0](tx); return nil })
			f.lead()
			f.eventually(time.Minute, "the desired capacity", func() bool {
				return f.inState(g, autoscaling.InService) == to && int(f.View().Counts(g).Live) == to
			})
			f.resign()
			all := slices.Collect(f.View().Activities(g))
			if len(all) != n+1 || all[0].Status != autoscaling.ActivitySuccessful {
				t.Errorf("%d activities for %d requests, the last one %s", len(all), n+1, all[0].Status)
			}
		}
	})
}

// slowLog runs functions at once. Their results come when the last function has run.
type slowLog struct {
	m    *fsm.Machine
	last int

	mu        sync.Mutex
	ran       int
	committed chan struct{}
}

func (l *slowLog) Do(ctx context.Context, fn func(*fsm.Tx) error) error {
	l.mu.Lock()
	err := l.m.Begin(1, 1, nil).Run(fn)
	if l.ran++; l.ran == l.last {
		close(l.committed)
	}
	l.mu.Unlock()
	<-l.committed
	return err
}

func TestPortionsRunInOrderWhileOthersAreCommitted(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		w := &slowLog{m: fsm.NewMachine(), last: 5, committed: make(chan struct{})}
		term := term{Scheduler: &Scheduler{Config: Config{Writer: w}}}
		var ran []int
		functions := make([]func(*fsm.Tx), w.last)
		for n := range functions {
			functions[n] = func(*fsm.Tx) { ran = append(ran, n) }
		}
		if err := term.writeInOrder(t.Context(), functions); err != nil || !slices.Equal(ran, []int{0, 1, 2, 3, 4}) {
			t.Errorf("%v ran: %v", ran, err)
		}
	})
}

func TestPortionsEndWithTheFirstError(t *testing.T) {
	tier.Long(t)
	w := newSolo(t)
	term := term{Scheduler: &Scheduler{Config: Config{Writer: w}}}
	ran := 0
	err := term.writeInOrder(t.Context(), []func(*fsm.Tx){func(*fsm.Tx) { ran++; panic("broken") }, func(*fsm.Tx) { ran++ }})
	if err == nil || ran != 1 {
		t.Errorf("%d functions ran: %v", ran, err)
	}
}
