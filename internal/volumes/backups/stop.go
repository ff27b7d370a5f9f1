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
	const format = "the method stop has to stop instance %s of group %s, and %s: change that, or set `backup.method`"
	if id, why := lifecycle.ObstacleToRestart(r, g); why != "" {
		return fmt.Errorf(format, id, g.ID, why)
	}
	next := lifecycle.ConfigurationOf(r, g)
	for i := range r.Instances(g.UID) {
		running := r.ConfigurationVersion(i.Configuration, i.Version)
		isCurrent := next != nil && running != nil && next.Digest == running.Digest
		switch h := r.Host(i.Provider, i.Host); {
		case !lifecycle.IsStaying(i):
		case CanRestart(r, i) && len(g.Balancers) > 0 && lifecycle.Suspends(g, autoscaling.ProcessLoadBalancer):
			return fmt.Errorf(format, i.ID, g.ID, note.TheProcessIsSuspended(autoscaling.ProcessLoadBalancer))
		case CanRestart(r, i):
		case !isCurrent:
			return fmt.Errorf(format, i.ID, g.ID, "its successor would have another version")
		case h == nil || !lifecycle.CanReturnTo(r, g, next, h):
			return fmt.Errorf(format, i.ID, g.ID, "its successor could not start on host "+i.Host)
		}
	}
	return nil
}

// CanRestart reports whether a stop keeps the instance. It replaces one that has never served or has ended, and any
// below state level 6, where an older leader could not start it again.
func CanRestart(r fsm.Reader, i *autoscaling.Instance) bool {
	return r.HasLevel(6) && i.Served && !i.Stopped && !i.HostLost
}

// HasOtherJob reports whether a stop would end a job of the group.
func (run Run) HasOtherJob(r fsm.Reader) bool {
	isOther := func(j *autoscaling.Instance) bool { return j.ID != run.ID && j.JobState() == autoscaling.JobRunning }
	return slices.ContainsFunc(slices.Collect(r.Jobs(run.Group)), isOther)
}

// AwaitsInstance reports whether the instance is not back in service yet, as after the last stop.
func (run Run) AwaitsInstance(r fsm.Reader) bool {
	return run.Job(r) != nil && lifecycle.ReturningInstance(r, r.Group(run.Group)) != nil
}

// Stop stops the instance of a group that has passed CheckStop, until Resume or the end of the job.
func (run Run) Stop(tx *fsm.Tx) error {
	if run.AwaitsInstance(tx.Reader) {
		return errors.New("the group's instance has not come back into service")
	}
	staying := lifecycle.StayingInstances(tx.Reader, run.Group, 1)
	err := run.change(tx, func(b *autoscaling.BackupRun) {
		b.StopDeadline = tx.Now().Add(lifecycle.MaxBackupStop)
		if len(staying) > 0 && tx.HasLevel(6) {
			b.HasStopped = true
		}
	})
	if err != nil {
		return err
	}
	g := *tx.Group(run.Group)
	for _, id := range staying {
		if i := tx.Instance(g.UID, id); i.State == autoscaling.InService && CanRestart(tx.Reader, i) {
			lifecycle.BeginBackupStop(tx, i, run.ID)
			continue
		}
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

// IsStopped reports whether the group has no running machine on the job's host, and gets none.
func (run Run) IsStopped(r fsm.Reader) bool {
	j := run.Job(r)
	if j == nil || j.Job.Backup.StopDeadline == 0 || !r.Group(run.Group).Exclusive {
		return false
	}
	mayRun := func(i *autoscaling.Instance) bool { return i.Host == j.Job.Host && i.Step != autoscaling.StepBackup }
	return !slices.ContainsFunc(slices.Collect(r.InstancesAndJobs(run.Group)), mayRun)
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
	namespace := r.Group(run.Group).Namespace
	saved := slices.DeleteFunc(Volumes(r, namespace), func(v Volume) bool { return !slices.Contains(backup.Keys, v.Key) })
	for g := range r.Groups(namespace) {
		if !isTask(g) {
			continue // with any other writer, the method is not stop
		}
		for _, j := range slices.AppendSeq(slices.Collect(r.Jobs(g.UID)), r.FinalJobs(g.UID)) {
			written := r.ConfigurationVersion(j.Configuration, j.Version).WritableVolumes()
			isWritten := func(v Volume) bool { return slices.Contains(written, v.Name) }
			overlaps := !j.State.Final() || j.EndTime > began
			if overlaps && !j.IsBackup() && slices.ContainsFunc(saved, isWritten) {
				return j
			}
		}
	}
	return nil
}
