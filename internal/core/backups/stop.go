package backups

import (
	"errors"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// CheckStop returns an error if the group's instance must not stop, or would not come back as it is.
func CheckStop(r fsm.Reader, g *autoscaling.Group) error {
	const format = "the method stop has to stop instance %s of group %s, and %s: change that, or set `backup.method`"
	if id, why := admission.ObstacleToRestart(r, g); why != "" {
		return fmt.Errorf(format, id, g.ID, why)
	}
	next := assess.ConfigurationOf(r, g)
	for i := range r.Instances(g.UID) {
		running := r.ConfigurationVersion(i.Configuration, i.Version)
		isCurrent := next != nil && running != nil && next.Digest == running.Digest
		switch h := r.Host(i.Provider, i.Host); {
		case !assess.IsStaying(i):
		case CanRestart(r, i) && len(g.Balancers) > 0 && assess.Suspends(g, autoscaling.ProcessLoadBalancer):
			return fmt.Errorf(format, i.ID, g.ID, note.TheProcessIsSuspended(autoscaling.ProcessLoadBalancer))
		case CanRestart(r, i):
		case !isCurrent:
			return fmt.Errorf(format, i.ID, g.ID, "its successor would have another version")
		case h == nil || !admission.CanReturnTo(r, g, next, h):
			return fmt.Errorf(format, i.ID, g.ID, "its successor could not start on host "+i.Host)
		}
	}
	return nil
}

// CanRestart reports whether a stop keeps the instance. It replaces one that has never served or has ended. It also
// replaces a worker, which may take a task until its signal: only a removal lets it finish.
func CanRestart(r fsm.Reader, i *autoscaling.Instance) bool {
	isWorker := r.Group(i.Group).BusyCheckOf(i) != nil
	return i.Served && !i.Stopped && !i.HostLost && !isWorker
}

// HasOtherJob reports whether a stop would end a job of the group, or of its hooks.
func (run Run) HasOtherJob(r fsm.Reader) bool {
	isOther := func(j *autoscaling.Instance) bool {
		isStarting := j.Job.Instance != "" && j.JobState() == autoscaling.JobPending
		hasBegun := isStarting || j.JobState() == autoscaling.JobRunning
		return hasBegun && j.ID != run.ID
	}
	return slices.ContainsFunc(slices.Collect(r.Jobs(run.Group)), isOther) || assess.AwaitsHookJob(r, run.Group)
}

// AwaitsInstance reports whether the instance is not back in service yet, as after the last stop.
func (run Run) AwaitsInstance(r fsm.Reader) bool {
	return run.Job(r) != nil && assess.ReturningInstance(r, r.Group(run.Group)) != nil
}

// Stop stops the instance of a group that has passed CheckStop, until Resume or the end of the job.
func (run Run) Stop(tx *fsm.Tx) error {
	if run.AwaitsInstance(tx.Reader) {
		return errors.New("the group's instance has not come back into service")
	}
	staying := assess.StayingInstances(tx.Reader, run.Group, 1)
	err := run.change(tx, func(b *autoscaling.BackupRun) {
		b.StopDeadline = tx.Now().Add(assess.MaxBackupStop)
		if len(staying) > 0 {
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
		lifecycle.BeginRemoval(tx, &g, disruption.Confirm(tx, tx.Instance(g.UID, id), disruption.Restore), a, a.Cause)
		a.ToLaunch = max(0, g.Desired-assess.StandingCapacity(tx.Reader, g.UID))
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

// Resume lets the group start. Without an error nothing has written the cold volumes during the stop, and so what was read
// of them is whole.
func (run Run) Resume(tx *fsm.Tx, cold []Volume) error {
	if !run.IsStopped(tx.Reader) {
		return errors.New("the group has not stayed stopped")
	}
	began := run.Job(tx.Reader).Job.Backup.StopDeadline.Add(-assess.MaxBackupStop)
	for _, was := range cold {
		v, err := Find(tx.Reader, was.Group.Namespace, was.Name)
		if err == nil && v.HasOtherWriter {
			return fmt.Errorf("volume %s has got another writer, which was not stopped", v.Name)
		}
		if task := was.taskSince(tx.Reader, began); task != nil {
			return fmt.Errorf("job %s of group %s may have written a volume during the stop", task.ID, tx.Group(task.Group).ID)
		}
	}
	return run.change(tx, func(b *autoscaling.BackupRun) { b.StopDeadline = 0 })
}

// taskSince returns the job of a task that could write the volume after an instant, or nil. A task gets a kept volume
// with the one around it.
func (v Volume) taskSince(r fsm.Reader, since autoscaling.Time) *autoscaling.Instance {
	for g := range r.Groups(v.Group.Namespace) {
		if !g.IsTask() {
			continue
		}
		for _, j := range slices.AppendSeq(slices.Collect(r.Jobs(g.UID)), r.FinalJobs(g.UID)) {
			written := r.ConfigurationVersion(j.Configuration, j.Version).WritableVolumes()
			writes := slices.Contains(written, v.Name) || slices.Contains(written, v.below)
			overlaps := !j.State.Final() || j.EndTime > since
			if writes && overlaps && !j.IsBackup() {
				return j
			}
		}
	}
	return nil
}
