package scheduler

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

// ruleBench drives the rules of a term by hand, on a clock of its own. Each group has one instance in service.
type ruleBench struct {
	*fixture
	groups []autoscaling.UID
	now    autoscaling.Time
	term   *term
}

func newRuleBench(b *testing.B, groups int) *ruleBench {
	f := &ruleBench{fixture: newRuleFixture(b, options{quick: true})}
	f.lead()
	for n := range groups {
		f.groups = append(f.groups, f.group(fmt.Sprint("g", n), 1, func(s *autoscaling.GroupSpec) { s.Min = 1 }))
	}
	for _, g := range f.groups {
		for f.inState(g, autoscaling.InService) == 0 {
			time.Sleep(time.Millisecond)
		}
	}
	f.resign()
	f.now = f.Now()
	s := f.scheduler
	s.Now = func() autoscaling.Time { return f.now }
	s.Samples = metrics.NewStore(s.Now, nil)
	s.Samples.StampServing(s.servingCapacity)
	s.Samples.Listen(f.now.Add(-time.Hour))
	s.Measured = func(g autoscaling.UID, source string, batch []metrics.Sample) error {
		_, err := s.Samples.PutMeasured(g, source, batch)
		return err
	}
	return f
}

// createRules gives each group a predictive rule, which has learned that many slots.
func (f *ruleBench) createRules(slots int) {
	for n, g := range f.groups {
		f.createRule(fmt.Sprint("g", n), "cpu", tracks(80, true))
		f.must(func(tx *fsm.Tx) error {
			for slot := range slots {
				start := autoscaling.TimeOf(f.now.Std().Truncate(autoscaling.Slot)).Add(time.Duration(slot-slots) * autoscaling.Slot)
				tx.PutLearnedSlot(g, "cpu", start, autoscaling.LearnedSlot{Load: 30, Shortfall: 1})
			}
			return nil
		})
	}
	f.term = newTerm(f.scheduler, providers.Fence{})
	for _, g := range f.groups {
		f.term.rules.note(f.View(), g)
	}
}

func (f *ruleBench) pushSamples() {
	f.now = f.now.Add(rulePeriod)
	for _, g := range f.groups {
		f.putSample(g, "m", 30+5*math.Sin(float64(f.now)))
	}
}

// evaluate does the work of one period, with its writes.
func (f *ruleBench) evaluate() {
	r := f.term.rules
	for ok := true; ok; ok = r.wakes.next() <= f.now {
		_, changes := r.turn()
		r.changes.write(context.Background(), changes)
	}
	for batch := r.slots.take(); len(batch) > 0; batch = r.slots.take() {
		r.slots.write(context.Background(), batch)
	}
}

func processTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkPredictiveRules evaluates 10,000 groups for one slot, and writes it. The CPU time includes the samples of the
// source "rule" and the garbage collector, but neither Raft nor the samples that the rules read.
func BenchmarkPredictiveRules(b *testing.B) {
	f := newRuleBench(b, 10_000)
	f.createRules(0)
	var used time.Duration
	for b.Loop() {
		for range autoscaling.Slot / rulePeriod {
			f.pushSamples()
			before := processTime(b)
			f.evaluate()
			used += processTime(b) - before
		}
	}
	if f.View().Learned(f.groups[0], "cpu") == nil {
		b.Fatal("the rules have learned nothing")
	}
	b.ReportMetric(100*used.Seconds()/(float64(b.N)*autoscaling.Slot.Seconds()), "%core")
}

// BenchmarkPredictiveRuleMemory measures what a rule with seven days of slots takes on the leader, in the state and
// beside it. Samples are left out.
func BenchmarkPredictiveRuleMemory(b *testing.B) {
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // the first one leaves what pools have
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	for b.Loop() {
		f := newRuleBench(b, 200)
		before := heap()
		f.createRules(autoscaling.LearnedSlots)
		for range 2 * autoscaling.Slot / rulePeriod {
			f.pushSamples()
			f.evaluate()
		}
		f.scheduler.Samples = nil
		b.ReportMetric((heap()-before)/1024/float64(len(f.groups)), "KiB/group")
		runtime.KeepAlive(f)
	}
}
