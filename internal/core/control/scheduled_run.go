package control

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// scheduleRetry is how often a run is tried again while its group is busy or paused.
const scheduleRetry = 5 * time.Second

// ScheduledTaskWake returns when RunScheduledTask has something to do for the task; 0:
// never.
func ScheduledTaskWake(t *autoscaling.ScheduledTask) autoscaling.Time {
	if t.Disabled || t.NextRun == 0 {
		return 0
	}
	return max(t.NextRun, t.RetryTime)
}

// DueScheduledTasks returns the ids of the group's tasks that run now, in their order: by the
// time of the run that starts, then by creation. So the newest run wins if several set sizes.
// Once a task is due, all runs that wait to be tried again are tried too: a newer run must not
// be followed by an older one.
func DueScheduledTasks(r fsm.Reader, group autoscaling.UID, now autoscaling.Time) []string {
	type pendingRun struct {
		task *autoscaling.ScheduledTask
		time autoscaling.Time
	}
	var pending []pendingRun
	due := false
	for t := range r.ScheduledTasks(group) {
		if wake := ScheduledTaskWake(t); wake != 0 && t.NextRun <= now {
			pending = append(pending, pendingRun{t, startingRun(t, now)})
			due = due || wake <= now
		}
	}
	if !due {
		return nil
	}
	slices.SortStableFunc(pending, func(a, b pendingRun) int {
		return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.task.CreateTime, b.task.CreateTime), cmp.Compare(a.task.ID, b.task.ID))
	})
	ids := make([]string, len(pending))
	for n, p := range pending {
		ids[n] = p.task.ID
	}
	return ids
}

// startingRun returns which run of a due task starts now. After downtime, that is not the first
// one that is due.
func startingRun(t *autoscaling.ScheduledTask, now autoscaling.Time) autoscaling.Time {
	if due, err := scaling.Due(t, t.NextRun, now); err == nil && due.Run != 0 {
		return due.Run
	}
	return t.NextRun
}

// RunScheduledTask runs what is due of a task and plans its next run. It does nothing
// before the next run, or for a task that is gone.
func (o Operations) RunScheduledTask(tx *fsm.Tx, group autoscaling.UID, id string) error {
	g, was := tx.Group(group), tx.ScheduledTask(group, id)
	if g == nil || was == nil {
		return nil
	}
	if was.Disabled || was.NextRun == 0 || was.NextRun > tx.Now() {
		return nil
	}
	t := *was
	if g.State == autoscaling.GroupDeleting || o.IsWindingDown() {
		t.NextRun, t.RetryTime = 0, 0
		tx.PutScheduledTask(&t)
		return nil
	}
	due, err := scaling.Due(&t, t.NextRun, tx.Now())
	if err != nil {
		return err
	}
	if due.Missed != 0 {
		recordMissedRun(tx, g, &t, due.Missed)
	}
	t.NextRun, t.RetryTime = due.Next, 0
	if due.Run != 0 {
		if err := o.runTask(tx, g, &t, due.Run); err != nil {
			return err
		}
	}
	tx.PutScheduledTask(&t)
	return nil
}

// recordMissedRun records a run that no longer happens because its launch window is
// over.
func recordMissedRun(tx *fsm.Tx, g *autoscaling.Group, t *autoscaling.ScheduledTask, run autoscaling.Time) {
	last := autoscaling.LastRun{Time: run, Outcome: autoscaling.RunMissed,
		Reason: note.RunMissed()}
	switch {
	case assess.Suspends(g, autoscaling.ProcessScheduled):
		last.Outcome, last.Reason = autoscaling.RunRefused, note.ProcessIsSuspended(autoscaling.ProcessScheduled)
	case t.RetryTime != 0:
		last.Outcome, last.Reason = autoscaling.RunExpired, note.RunExpired()
	}
	recordRun(tx, g, t, last)
}

// runTask tries a run. A run that is refused for a passing reason stays due until its
// launch window ends.
func (o Operations) runTask(tx *fsm.Tx, g *autoscaling.Group, t *autoscaling.ScheduledTask, run autoscaling.Time) error {
	if assess.Suspends(g, autoscaling.ProcessScheduled) {
		recordRun(tx, g, t, autoscaling.LastRun{Time: run, Outcome: autoscaling.RunRefused, Reason: note.ProcessIsSuspended(autoscaling.ProcessScheduled)})
		return nil
	}
	if t.Job != nil {
		o.runTaskJob(tx, g, t, run)
		return nil
	}
	o.Floor = o.Floor.once()
	activity, err := o.executeTask(tx, g, t)
	last := autoscaling.LastRun{Time: run, Outcome: autoscaling.RunRun}
	switch {
	case err != nil:
		last.Outcome, last.Reason = autoscaling.RunRefused, note.Text(err.Error())
	case activity == nil:
		last.Reason = note.DesiredDidNotMove()
	case activity.Status != autoscaling.ActivityRejected:
		last.Activity = activity.ID
	default:
		last.Outcome, last.Activity, last.Reason = autoscaling.RunRefused, activity.ID, activity.Message
		if mayPass(activity.Reason) || o.waitsForFloor(tx, activity) {
			end := run.Add(t.LaunchWindow)
			if retry := tx.Now().Add(scheduleRetry); tx.Now() < end && (t.NextRun == 0 || retry < t.NextRun) {
				t.NextRun, t.RetryTime = run, min(retry, end)
				return nil
			}
			last.Outcome = autoscaling.RunExpired
		}
	}
	recordRun(tx, g, t, last)
	return nil
}

// mayPass reports whether what refused a run may end within the launch window.
func mayPass(r autoscaling.Reason) bool {
	return r == autoscaling.ActivityRunning || r == autoscaling.GroupIsPaused || r == autoscaling.Cooldown
}

// executeTask executes the task's rule or sets its sizes. It returns no activity if
// sizes were set that leave desired as it is.
func (o Operations) executeTask(tx *fsm.Tx, g *autoscaling.Group, t *autoscaling.ScheduledTask) (*autoscaling.Activity, error) {
	source := autoscaling.ScheduledTaskARI(tx.ClusterName(), g.Namespace, g.ID, t.ID)
	sizes := cmp.Or(t.Capacity, sizesOfOverriddenRule(g, tx.Rule(g.UID, t.Rule)))
	if sizes == nil {
		return o.ExecuteRule(tx, ExecuteRuleRequest{
			Name: ChildName{g.Namespace, g.ID, t.Rule}, Trigger: autoscaling.TriggerScheduled, Source: source,
		})
	}
	a := capacityRequest{
		trigger: autoscaling.Trigger{Kind: autoscaling.TriggerScheduled, Source: source},
		kind:    autoscaling.ScaleOut, subject: t.ID,
		action:   note.SizesSet(t.ID),
		cooldown: g.DefaultCooldown,
	}
	return o.setSizes(tx, g, sizes, &a)
}

// setSizes sets min, desired and max as far as c names them. A desired capacity that is
// not named is clamped to the bounds.
func (o Operations) setSizes(tx *fsm.Tx, was *autoscaling.Group, c *autoscaling.Capacity,
	a *capacityRequest) (*autoscaling.Activity, error) {
	settings := *was.Settings()
	set := func(size *int32, to *int32) {
		if to != nil {
			*size = *to
		}
	}
	set(&settings.Min, c.Min)
	set(&settings.Max, c.Max)
	g := *was
	g.SetSettings(settings, was.Override)
	if c.Desired != nil {
		g.Desired = chooseDesired(&g, *c.Desired)
	}
	if equalSpecs(&g, was) {
		return nil, nil
	}
	if err := autoscaling.ValidateExclusive(&settings); err != nil {
		return nil, err
	}
	if g.Desired < was.Desired {
		a.kind = autoscaling.ScaleIn
	}
	if settings.Min > settings.Max {
		return recordRefusal(tx, was, a, refuse(autoscaling.OutOfRange, note.MinAboveMax(settings.Min, settings.Max, g.ID))), nil
	}
	var held *refusal // it concerns desired alone: the bounds are set in any case
	if g.Min <= g.Desired && g.Desired < g.Max {
		g.Desired, held = o.keepFloor(tx, was, g.Desired, a)
		if g.Desired = min(g.Desired, g.Max); equalSpecs(&g, was) {
			return recordRefusal(tx, was, a, held), nil
		}
	}
	activity, r := o.applySpec(tx, was, g, c.Desired != nil, a)
	if r = cmp.Or(r, held); r != nil {
		return recordRefusal(tx, was, a, r), nil
	}
	return activity, nil
}

// recordRun records how a run ended.
func recordRun(tx *fsm.Tx, g *autoscaling.Group, t *autoscaling.ScheduledTask, last autoscaling.LastRun) {
	t.LastRun = &last
	e := assess.GroupEvent(g, autoscaling.EventTaskRun, t.ID, note.RunEnded(last.Outcome, last.Reason))
	e.Activity = last.Activity
	e.Details = autoscaling.NewDetails("outcome", string(last.Outcome), "due", last.Time.String())
	tx.Emit(e)
}
