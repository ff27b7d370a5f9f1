package simulate

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
)

// task is a copy of an enabled scheduled task. NextRun is its cursor.
type task struct {
	autoscaling.ScheduledTask
	rule *autoscaling.Rule // nil if it sets sizes
}

// newTask plans the first run that is not before the start of the trace.
func newTask(w *Workload, c Candidate, scheduled *autoscaling.ScheduledTask) *task {
	t := &task{ScheduledTask: *scheduled, rule: c.rule(scheduled.Rule)}
	t.LaunchWindow = max(t.LaunchWindow, w.Step)                // a run waits for the end of its step
	t.NextRun, _ = scaling.NextRun(&t.ScheduledTask, w.Start-1) // the schedule is valid
	return t
}

func (t *task) hasRuns() bool { return t.NextRun != autoscaling.Never }

// runTasks runs the tasks that are due, the newest run last. A run that is refused for a passing reason stays due until its
// launch window ends.
func (g *group) runTasks(f *Fleet) {
	type dueTask struct {
		*task
		scaling.DueRuns
	}
	var due []dueTask
	for _, t := range g.tasks {
		if t.hasRuns() && t.NextRun <= f.Now {
			runs, _ := scaling.Due(&t.ScheduledTask, t.NextRun, f.Now) // the schedule is valid
			due = append(due, dueTask{t, runs})
			t.LastRun = &autoscaling.LastRun{Time: t.NextRun}
		}
	}
	slices.SortStableFunc(due, func(a, b dueTask) int { return cmp.Compare(a.Run, b.Run) })
	for _, t := range due {
		if t.NextRun = t.Next; t.Run != autoscaling.Never && g.runTask(f, t.task) {
			t.NextRun = t.Run
		}
	}
}

// runTask reports whether the run was refused for a reason that may pass.
func (g *group) runTask(f *Fleet, t *task) (mayPass bool) {
	if t.rule != nil {
		return !t.rule.Disabled && g.execute(f, t.rule, g.propose(f, t.rule, nil), false)
	}
	c := t.Capacity
	low, high, to := *cmp.Or(c.Min, &g.spec.Min), *cmp.Or(c.Max, &g.spec.Max), *cmp.Or(c.Desired, &f.Desired)
	if low > high || c.Desired != nil && (to < low || to > high) {
		return false
	}
	if to < high { // otherwise the bound lowers desired, whatever objects
		to, mayPass = g.keepFloor(f, to, false)
	}
	if to = max(low, min(to, high)); to != f.Desired && g.coolsDownForAll(f) {
		return true
	}
	g.spec.Min, g.spec.Max = low, high
	g.resize(f, to, g.spec.DefaultCooldown, nil)
	return mayPass
}
