package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
)

func TestRequestsAreSummedOverProcessesThatRestartOrComeLate(t *testing.T) {
	s := story.Run("configuration web ports=80 image=v1", "group web max=1 desired=1 configuration=web pools=edge/web", "drive")
	group := s.Group("web").UID
	o := newOutcomes()
	read := func(totals map[string]int64) {
		pool := reading{processes: map[string]providers.Traffic{}}
		for i := range s.View().Instances(group) {
			for process, n := range totals {
				pool.processes[process] = providers.Traffic{Outcomes: map[string]outcome.Counts{string(i.ID): {Ended: n, Failed: n / 2}}}
			}
		}
		s.Advance(2 * time.Second)
		o.addRequests(s.View().Reader, map[poolKey]reading{{"edge", "web"}: pool}, s.Now)
	}
	read(map[string]int64{"a": 10})
	read(map[string]int64{"a": 12, "late": 1000})
	read(map[string]int64{"a": 4, "late": 1006})
	read(map[string]int64{"late": 1006})
	read(map[string]int64{"a": 6, "late": 1006})
	want := outcome.Counts{Ended: 10 + 2 + 4 + 6 + 2, Failed: 12}
	if got := outcome.Compare(o.series(group, outcome.Requests), nil, 0, s.Now).New; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

// countTasks lets each worker end a task every second since its creation. Those of the version fail.
func (w *taskGroup) countTasks(failing int32) {
	w.taskCloud.mu.Lock()
	defer w.taskCloud.mu.Unlock()
	w.outputOf = func(instance string) string {
		i := w.View().Instance(w.uid, autoscaling.InstanceID(instance))
		ended := int(w.Now().Sub(i.CreateTime).Seconds())
		if i.Version == failing {
			return fmt.Sprintln("as-tasks:", ended, ended)
		}
		return fmt.Sprintln("as-tasks:", ended, 0)
	}
}

func rollsOut(s *autoscaling.GroupSpec) {
	s.Rollout = new(autoscaling.DefaultRollout())
	s.Rollout.OnChange = true
}

func TestTheTotalsOfWorkersJudgeADeploy(t *testing.T) {
	for failing, want := range map[int32]autoscaling.RefreshState{1: autoscaling.RefreshSuccessful, 2: autoscaling.RefreshRolledBack} {
		withTaskGroup(t, 2, rollsOut, func(t *testing.T, w *taskGroup) {
			t.Helper()
			w.countTasks(failing)
			w.editApp(func(template *autoscaling.Template) { template.Image = "v2" })
			time.Sleep(3 * time.Second)
			w.resign()
			w.lead()
			w.wantRefreshAfter(3*time.Minute, w.uid, want)
		})
	}
}

func TestFailingTasksAndAMalformedLineAreReported(t *testing.T) {
	withTaskGroup(t, 2, keepsSize, func(t *testing.T, w *taskGroup) {
		t.Helper()
		w.print("as-tasks: many\n")
		w.createRule("work", "queue", followsLoad(1))
		w.loadFor(time.Minute, 0)
		w.wantFinding(explain.KindTaskCountsMalformed, "as-tasks: many")
		if answer := w.scheduler.BusyAnswer(w.first[0]); answer.State != autoscaling.Idle {
			t.Errorf("the answer is %+v", answer)
		}
		w.countTasks(1)
		w.loadFor(2*time.Minute, 1)
		revision := w.View().Group(w.uid).Revision
		w.loadFor(3*time.Minute, 0)
		w.wantFinding(explain.KindTasksFailing, "")
		if w.View().Group(w.uid).Revision != revision {
			t.Error("the totals were written")
		}
	})
}

func TestTheLastWorkerStaysWhileItEndsTasksThatNeverShowAsLoad(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		t.Helper()
		w.countTasks(0)
		w.createRule("work", "queue", followsLoad(1))
		w.loadFor(3*autoscaling.DefaultIdleAfter+autoscaling.DefaultScaleInWindow, 0)
		w.after(0, 1, 0, 0)
		w.taskCloud.mu.Lock()
		last := w.outputOf(string(w.first[0].ID))
		w.outputOf = func(string) string { return last }
		w.taskCloud.mu.Unlock()
		w.loadFor(autoscaling.DefaultIdleAfter+autoscaling.DefaultScaleInWindow+2*time.Minute, 0)
		w.after(0, 0, 0, 0)
	})
}
