package backups

import (
	"errors"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// CheckStop returns an error if the group's instance must not stop, or would not come back as it is.
func CheckStop(r fsm.Reader, g *autoscaling.Group) error {
	const format = "the method stop has to replace instance %s of group %s, and %s: change that, or set `backup.method`"
	if id, why := lifecycle.ObstacleToRestart(r, g); why != "" {
		return fmt.Errorf(format, id, g.ID, why)
	}
	next := lifecycle.ConfigurationOf(r, g)
	for i := range r.Instances(g.UID) {
		running := r.ConfigurationVersion(i.Configuration, i.Version)
		isCurrent := next != nil && running != nil && next.Digest == running.Digest
		switch h := r.Host(i.Provider, i.Host); {
		case !lifecycle.IsStaying(i):
		case !isCurrent:
			return fmt.Errorf(format, i.ID, g.ID, "its successor would have another version")
		case h == nil || !lifecycle.CanReturnTo(r, g, next, h):
			return fmt.Errorf(format, i.ID, g.ID, "its successor could not start on host "+i.Host)
		}
	}
	return nil
}

// HasOtherJob reports whether a stop would end a job of the group.
func (run Run) HasOtherJob(r fsm.Reader) bool {
	isOther := func(j *autoscaling.Instance) bool { return j.ID != run.ID && j.JobState() == autoscaling.JobRunning }
	return slices.ContainsFunc(slices.Collect(r.Jobs(run.Group)), isOther)
}

// Stop replaces the instance of a group that has passed CheckStop. The successor waits for Resume, or for the end of the job.
func (run Run) Stop(tx *fsm.Tx) error {
	deadline := tx.Now().Add(lifecycle.MaxBackupStop)
	if err := run.change(tx, func(b *autoscaling.BackupRun) { b.StopDeadline = deadline }); err != nil {
		return err
	}
	g := *tx.Group(run.Group)
	for _, id := range lifecycle.StayingInstances(tx.Reader, g.UID, 1) {
		a := lifecycle.BeginActivity(tx, &g, autoscaling.Activity{
			Kind: autoscaling.Replace, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem},
			From: g.Desired, To: g.Desired, Cause: note.BackupStops(run.ID),
		})
		lifecycle.PutActivity(tx, a)
		lifecycle.BeginRemoval(tx, &g, tx.Instance(g.UID, id), a, a.Cause)
		a.ToLaunch = max(0, g.Desired-lifecycle.StandingCapacity(tx.Reader, g.UID))
		lifecycle.PutActivity(tx, a)
		lifecycle.SettleActivity(tx, a.ID)
	}
	return nil
}

// IsStopped reports whether the group has no machine on the job's host, and gets none.
func (run Run) IsStopped(r fsm.Reader) bool {
	j := run.Job(r)
	if j == nil || j.Job.Backup.StopDeadline == 0 || !r.Group(run.Group).Exclusive {
		return false
	}
	isOnHost := func(i *autoscaling.Instance) bool { return i.Host == j.Job.Host }
	return !slices.ContainsFunc(slices.Collect(r.InstancesAndJobs(run.Group)), isOnHost)
}

// Resume lets the group start. Without an error it has been stopped until now, and so what was read is whole.
func (run Run) Resume(tx *fsm.Tx) error {
	if !run.IsStopped(tx.Reader) {
		return errors.New("the group has not stayed stopped")
	}
	if task := run.writerDuringStop(tx.Reader); task != nil {
		return fmt.Errorf("job %s of group %s may have written a volume during the stop", task.ID, tx.Group(task.Group).ID)
	}
	return run.change(tx, func(b *autoscaling.BackupRun) { b.StopDeadline = 0 })
}

// writerDuringStop returns a job of another group that has had one of the volumes since the stop began, or nil.
func (run Run) writerDuringStop(r fsm.Reader) *autoscaling.Instance {
	backup := run.Job(r).Job.Backup
	began := backup.StopDeadline.Add(-lifecycle.MaxBackupStop)
	for g := range r.Groups(r.Group(run.Group).Namespace) {
		if !isTask(g) {
			continue // with any other writer, the method is not stop
		}
		for _, j := range slices.AppendSeq(slices.Collect(r.Jobs(g.UID)), r.FinalJobs(g.UID)) {
			written := r.ConfigurationVersion(j.Configuration, j.Version).WritableVolumes()
			isWritten := func(key autoscaling.BackupKey) bool { return slices.Contains(written, key.Volume) }
			overlaps := !j.State.Final() || j.EndTime > began
			if overlaps && !j.IsBackup() && slices.ContainsFunc(backup.Keys, isWritten) {
				return j
			}
		}
	}
	return nil
}
