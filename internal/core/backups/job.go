package backups

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

const (
	jobTimeout = 12 * time.Hour
	// maxAttempts lets the next leader repeat a run once.
	maxAttempts = 2
)

// Obstacle returns why the volume's backup has to wait, or "".
func (v Volume) Obstacle(r fsm.Reader) string {
	g := v.Group
	h := r.Host(v.Provider, v.Home.Host)
	switch {
	case h == nil || !v.Home.IsOn(h):
		return note.MoveHostGone(v.Home.Host).String()
	case h.IsSilent() || h.Missing:
		return note.HostIsSilent(h.ID).String()
	case assess.PreemptsBackup(r, g):
		return "a deploy, a move or a restore of group " + g.ID + " runs"
	case v.MethodNow(r) == autoscaling.BackupStop && assess.AwaitsHookJob(r, g.UID):
		return "an instance of group " + g.ID + " waits for the job of a hook"
	case v.MethodNow(r) == autoscaling.BackupDump && v.Instance(r) == nil:
		return "group " + g.ID + " has no instance in service for its dump"
	}
	for j := range r.Jobs(g.UID) {
		isInTheWay := j.IsBackup() || v.MethodNow(r) == autoscaling.BackupStop
		if isInTheWay && assess.IsStaying(j) {
			return fmt.Sprintf("job %s of group %s runs", j.ID, g.ID)
		}
	}
	return ""
}

// MethodNow is Method, except for a group of size 0. That can run no dump, and changes no file.
func (v Volume) MethodNow(r fsm.Reader) autoscaling.BackupMethod {
	switch cannotDump := v.Method == autoscaling.BackupDump && v.Group.Desired == 0 && v.Instance(r) == nil; {
	case !cannotDump:
		return v.Method
	case v.HasOtherWriter:
		return autoscaling.BackupFiles
	}
	return autoscaling.BackupStop
}

// Instance returns one that the group has in service on the volume's host, or nil.
func (v Volume) Instance(r fsm.Reader) *autoscaling.Instance {
	for i := range r.Instances(v.Group.UID) {
		if i.State == autoscaling.InService && i.MachineRunning && i.Host == v.Home.Host {
			return i
		}
	}
	return nil
}

// Start records the job that saves volumes of one group. It has no caller if the schedule starts it.
func Start(tx *fsm.Tx, volumes []Volume, caller string, accept bool) *autoscaling.Instance {
	job := autoscaling.Job{
		Spec:   autoscaling.JobSpec{Command: []string{"backup"}, Timeout: jobTimeout, InInstance: true},
		Caller: caller, Host: volumes[0].Home.Host, Backup: &autoscaling.BackupRun{Accept: accept},
	}
	identify(tx)
	for _, v := range volumes {
		v.Home = tx.VolumeHome(v.Provider, v.Name)
		job.Spec.Command = append(job.Spec.Command, v.Name)
		job.Backup.Keys = append(job.Backup.Keys, v.withKey().Key)
	}
	return lifecycle.StartBackup(tx, volumes[0].Group, job)
}

// NextJob returns the oldest unfinished backup of the cluster, or nil.
func NextJob(r fsm.Reader) (next *autoscaling.Instance) {
	for g := range r.LiveGroups() {
		j := assess.RunningBackup(r, g)
		if j == nil {
			continue
		}
		if next == nil || j.CreateTime < next.CreateTime {
			next = j
		}
	}
	return next
}

// Run names the job of a backup. Its methods are the steps that the leader records.
type Run struct {
	Group autoscaling.UID
	ID    autoscaling.InstanceID
}

var errEnded = errors.New("the job has ended")

// Job returns the record, or nil if the job has its result.
func (run Run) Job(r fsm.Reader) *autoscaling.Instance {
	if j := r.Instance(run.Group, run.ID); j != nil && j.Job.Result == "" {
		return j
	}
	return nil
}

func (run Run) change(tx *fsm.Tx, change func(*autoscaling.BackupRun)) error {
	if run.Job(tx.Reader) == nil {
		return errEnded
	}
	j := *run.Job(tx.Reader)
	j.ChangeJob(func(job *autoscaling.Job) {
		job.Backup = new(*job.Backup)
		change(job.Backup)
	})
	lifecycle.PutInstance(tx, &j)
	return nil
}

// Begin counts an attempt, or returns why there is no further one.
func (run Run) Begin(tx *fsm.Tx) error {
	if j := run.Job(tx.Reader); j != nil && j.Job.Backup.Attempts >= maxAttempts {
		return errors.New(note.BackupInterrupted().String())
	}
	return run.change(tx, func(b *autoscaling.BackupRun) { b.Attempts++ })
}

// Volumes returns those that are still to be saved, with their methods of now: during a stop, and without one. A stop
// saves all that need one, also those that an interrupted run has saved, since their data belongs together.
func (run Run) Volumes(r fsm.Reader) (cold, live []Volume, _ error) {
	j := run.Job(r)
	if j == nil {
		return nil, nil, errEnded
	}
	for _, v := range Volumes(r, r.Group(run.Group).Namespace) {
		isOfJob := v.Group.UID == run.Group && slices.Contains(j.Job.Backup.Keys, v.Key)
		if !isOfJob || !v.IsSaved(r) || v.Home.Host != j.Job.Host {
			continue
		}
		v.Method = v.MethodNow(r)
		switch v.Method {
		case autoscaling.BackupStop:
			cold = append(cold, v)
		case autoscaling.BackupDump: // first, since it has the data of the moment at which it starts
			live = slices.Insert(live, 0, v)
		default:
			live = append(live, v)
		}
	}
	if len(cold)+len(live) < len(j.Job.Backup.Keys) {
		return nil, nil, errors.New("the group's volumes have changed since the job was started")
	}
	if len(cold) == 0 {
		return nil, live, nil
	}
	for _, v := range cold[0].WithCompanions(r) {
		isLeftOut := v.Method == autoscaling.BackupStop && !slices.Contains(j.Job.Backup.Keys, v.Key)
		if isLeftOut && v.Home.Host == j.Job.Host { // first, since the next leader repeats only a run that has keys left
			cold = slices.Insert(cold, 0, v)
		}
	}
	return cold, live, nil
}

// Progress says how far the job is.
func (run Run) Progress(tx *fsm.Tx, progress note.Note) {
	tx.ChangeInstance(run.Group, run.ID, func(j *autoscaling.Instance) bool {
		j.StatusReason = progress
		return j.Job.Result == ""
	})
}

// Saved records a backup, which the catalog has already. warning is what its dump has said that it lacks.
func (run Run) Saved(tx *fsm.Tx, c Catalog, s Snapshot, warning string) error {
	isReleased := func(home *autoscaling.VolumeHome) bool { return home.Name == s.Volume && home.Released }
	recordKey(tx, s.Key, c.Of(s.Key))
	tx.ChangeBackupRecord(s.Key, func(b *autoscaling.BackupRecord) {
		b.RunTime = s.Time
		b.Job = run.ID
		b.Failure = ""
		b.Released = b.Released && slices.ContainsFunc(slices.Collect(tx.VolumeHomes()), isReleased)
		b.Retries = 0
		b.Warning = ""
		if warning != "" {
			b.Warning = note.Text(warning)
		}
	})
	if run.Job(tx.Reader) == nil {
		return nil
	}
	return run.change(tx, func(b *autoscaling.BackupRun) {
		b.Keys = slices.DeleteFunc(slices.Clone(b.Keys), func(key autoscaling.BackupKey) bool { return key == s.Key })
	})
}

// RecordRestoreObstacle records why a volume that has just been saved cannot take a restore; "": it can.
func RecordRestoreObstacle(tx *fsm.Tx, key autoscaling.BackupKey, obstacle note.Note) {
	tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) { b.RestoreObstacle = obstacle })
}

// End gives the job its result, unless it has one. That also lets a stopped group start.
func (run Run) End(tx *fsm.Tx, failure error) {
	if failure == nil {
		lifecycle.EndCommand(tx, run.Group, run.ID, autoscaling.JobSucceeded, "")
		return
	}
	lifecycle.EndCommand(tx, run.Group, run.ID, autoscaling.JobFailed, note.Text(failure.Error()))
}
