package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/fsm"
)

var scheduledTasks = &childKind[autoscaling.ScheduledTask]{
	plural: "scheduled tasks", idField: "scheduled_task_id", most: MaxChildren, quota: autoscaling.QuotaTasks, localNames: true,
	created: autoscaling.EventTaskCreated, updated: autoscaling.EventTaskUpdated, deleted: autoscaling.EventTaskDeleted,
	message:  func(t *autoscaling.ScheduledTask) note.Note { return note.NextRun(t.NextRun) },
	identity: func(t *autoscaling.ScheduledTask) (*autoscaling.Meta, *autoscaling.UID) { return &t.Meta, &t.Group },
	resource: autoscaling.ScheduledTaskResource,
	get:      fsm.Reader.ScheduledTask, all: fsm.Reader.ScheduledTasks, put: (*fsm.Tx).PutScheduledTask,
	remove: (*fsm.Tx).DeleteScheduledTask,
}

// FindScheduledTask looks a scheduled task up by id or uid, with its group.
func FindScheduledTask(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.ScheduledTask, error) {
	return scheduledTasks.find(r, name)
}

// CreateScheduledTask creates a scheduled task and plans its first run. One whose times have passed is stored as finished.
func (o Operations) CreateScheduledTask(
	tx *fsm.Tx, req CreateChildRequest[autoscaling.ScheduledTask],
) (*autoscaling.ScheduledTask, error) {
	return scheduledTasks.create(tx, req, o.checkScheduledTask)
}

// UpdateScheduledTask changes a scheduled task. Changed times plan its next run anew.
func (o Operations) UpdateScheduledTask(
	tx *fsm.Tx, req UpdateChildRequest[autoscaling.ScheduledTask],
) (*autoscaling.ScheduledTask, error) {
	return scheduledTasks.update(o, tx, req, o.checkScheduledTask)
}

// DeleteScheduledTask deletes a scheduled task.
func (o Operations) DeleteScheduledTask(tx *fsm.Tx, req ChildRequest) error {
	return scheduledTasks.delete(tx, req, nil)
}

// checkScheduledTask checks a task, with the rule that it names. It keeps the task's
// next run, or plans it if the times changed.
func (o Operations) checkScheduledTask(tx *fsm.Tx, g *autoscaling.Group, t, was *autoscaling.ScheduledTask) error {
	if err := autoscaling.ValidateSchedule(t); err != nil {
		return err
	}
	if err := o.checkTaskJob(tx, g, t, was); err != nil {
		return err
	}
	if err := o.Ownership.CheckSpending(tx, g, "schedule max_size"); err != nil && schedulesNewMax(t, was) {
		return err
	}
	if t.Rule != "" {
		_, r, err := FindRule(tx.Reader, ChildName{g.Namespace, g.ID, t.Rule})
		if err != nil {
			return err
		}
		if err := checkSchedulable(r); err != nil {
			return err
		}
		t.Rule = r.ID
	}
	t.LastRun = nil
	if was != nil {
		t.NextRun, t.LastRun, t.RetryTime = was.NextRun, was.LastRun, was.RetryTime
		if !timesChanged(t, was) {
			return nil
		}
		if was.RetryTime != 0 && t.Cron != "" {
			recordMissedRun(tx, g, t, was.NextRun) // the new times begin with the next run
		}
	}
	isDated := t.Cron == "" || t.EndTime != autoscaling.Never
	if was == nil && isDated && scaling.CheckRunsLeft(t, tx.Now()) != nil {
		t.NextRun = 0 // an old manifest has to apply to a new cluster
		t.RetryTime = 0
		return nil
	}
	return planNextRun(tx, t)
}

// schedulesNewMax reports whether the task sets max_size to another value, or at other times, than it did.
func schedulesNewMax(t, was *autoscaling.ScheduledTask) bool {
	if t.Capacity == nil || t.Capacity.Max == nil {
		return false
	}
	hadMax := was != nil && was.Capacity != nil && was.Capacity.Max != nil
	return !hadMax || *t.Capacity.Max != *was.Capacity.Max || timesChanged(t, was)
}

func timesChanged(a, b *autoscaling.ScheduledTask) bool {
	return a.StartTime != b.StartTime || a.Cron != b.Cron || a.TimeZone != b.TimeZone || a.EndTime != b.EndTime ||
		a.RunAtStart != b.RunAtStart || a.Disabled != b.Disabled
}

// planNextRun sets the next run of a task whose times are new. Runs of the past are
// left out, except for a single run whose launch window is still open and that has not run.
func planNextRun(tx *fsm.Tx, t *autoscaling.ScheduledTask) error {
	t.NextRun, t.RetryTime = 0, 0
	if t.Disabled {
		return nil
	}
	if last := t.LastRun; t.Cron == "" && last != nil && last.Outcome == autoscaling.RunRun && last.Time == t.StartTime {
		return nil
	}
	if err := scaling.CheckRunsLeft(t, tx.Now()); err != nil {
		return err
	}
	if t.Cron == "" {
		t.NextRun = t.StartTime
		return nil
	}
	next, err := scaling.NextRun(t, tx.Now())
	t.NextRun = next
	return err
}
