package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

// loadFor has the source report the load.
func (w *taskGroup) loadFor(d time.Duration, load float64) {
	for range d / (5 * time.Second) {
		w.putSample(w.uid, "m", load)
		time.Sleep(5 * time.Second)
	}
}

func (w *taskGroup) print(output string) {
	w.taskCloud.mu.Lock()
	defer w.taskCloud.mu.Unlock()
	w.output = output
}

func (w *taskGroup) wantChecks(least, most int) {
	w.t.Helper()
	w.taskCloud.mu.Lock()
	defer w.taskCloud.mu.Unlock()
	if w.checks < least || w.checks > most {
		w.t.Fatalf("%d checks, want %d to %d", w.checks, least, most)
	}
	w.checks = 0
}

func (w *taskGroup) answered() *autoscaling.AnsweredCheck {
	r := w.View().Reader
	g := r.Group(w.uid)
	return g.Answered(g.CheckIDOf(assess.ConfigurationOf(r, g)))
}

func keepsSize(s *autoscaling.GroupSpec) { s.Min = s.Max }

func TestWorkersAreAskedOnceAMinuteWhileThereIsLoad(t *testing.T) {
	withTaskGroup(t, 3, keepsSize, func(t *testing.T, w *taskGroup) {
		w.wantChecks(0, 0)
		w.createRule("work", "queue", followsLoad(1))
		w.loadFor(3*time.Minute, 0)
		w.wantChecks(3, 3)
		revision := w.View().Group(w.uid).Revision
		w.loadFor(270*time.Second, 2) // ends between two rounds of checks
		w.wantChecks(15, 15)
		if w.View().Group(w.uid).Revision != revision {
			t.Error("the answers of a steady group were written")
		}
	})
}

func TestFirstAnswerIsAwaitedAndRecorded(t *testing.T) {
	withTaskGroup(t, 1, keepsSize, func(t *testing.T, w *taskGroup) {
		w.give("load", w.first...)
		w.print("as-queues: mail exports\n")
		w.createRule("work", "queue", followsLoad(1))
		w.loadFor(5*time.Minute+5*time.Second, 0)
		w.wantChecks(145, 155)
		w.loadFor(3*time.Minute, 0)
		w.wantChecks(3, 3)
		if w.answered() != nil {
			t.Fatal("a failure counts as an answer")
		}
		w.give("", w.first...)
		w.loadFor(time.Minute, 0)
		if a := w.answered(); a == nil || !slices.Equal(a.Queues, []string{"exports", "mail"}) {
			t.Fatalf("recorded %v", a)
		}
		w.edit(func(s *autoscaling.GroupSpec) {
			s.BusyCheck = &autoscaling.BusyCheck{Command: []string{"other"}, MaxBusyTime: time.Hour}
		})
		if w.answered() != nil {
			t.Fatal("the answer holds for another check")
		}
		w.loadFor(5*time.Second, 0)
		if all := w.View().Group(w.uid).AnsweredChecks; w.answered() == nil || len(all) != 1 {
			t.Fatalf("recorded %v", all)
		}
	})
}
