package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// StartJob records a job of the version, and begins its launch if there is a place for it.
func StartJob(tx *fsm.Tx, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, job autoscaling.Job) autoscaling.InstanceID {
	keepPinForJob(tx, g.UID, v)
	spec := newSpec(tx, g, v)
	spec.Job, spec.InstanceType = &job, assess.TypesOf(v)[0].Type
	j := autoscaling.Instance{InstanceSpec: spec, ID: autoscaling.JobID(tx.NewInstanceID()), CreateTime: tx.Now()}
	EnterState(tx, &j, autoscaling.Initial, "")
	emitJob(tx, &j, autoscaling.EventJobStarted)
	PlaceJob(tx, &j)
	return j.ID
}

// PlaceJob begins the launch of an INITIAL job, or records why it waits. A job never moves to another host.
func PlaceJob(tx *fsm.Tx, j *autoscaling.Instance) {
	c := *j
	place, why := admission.FindJobPlace(tx.Reader, j, tx.Now())
	c.StatusReason = why
	if place == nil {
		if c.Job.Hook != nil {
			awaitPlace(tx, &c)
			return
		}
		if admission.AwaitsFreedRoom(&c) && tx.Now() >= c.Deadline {
			c.Deadline = tx.Now().Add(assess.LaunchTimeout(tx.Group(j.Group)))
		}
		if admission.AwaitsHost(&c) {
			c.Deadline = j.CreateTime.Add(assess.LaunchTimeout(tx.Group(j.Group)) + assess.LaunchTimeout(tx.HostGroup(j.Provider)))
		}
		PutInstance(tx, &c)
		return
	}
	c.Host = place.Host
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Zone = place.Zone })
	_, c.AccessLists = newAttachments(tx.Group(j.Group), tx.ConfigurationVersion(j.Configuration, j.Version))
	EnterState(tx, &c, autoscaling.Pending, why)
}

// EndJob gives a live job its result, unless it has one, and has its machine stopped and removed.
func EndJob(tx *fsm.Tx, j *autoscaling.Instance, result autoscaling.JobState, reason note.Note) {
	c := *j
	setJobResult(tx, &c, result, reason)
	switch {
	case assess.IsStaying(&c):
		EnterState(tx, &c, firstStateOfRemoval(c.State), reason)
	case c.Stopped && c.Step == autoscaling.StepStop:
		FinishStep(tx, &c, reason)
	default:
		PutInstance(tx, &c)
	}
	releaseInstance(tx, &c)
}

// ExitJob records that the command of a job has ended with the code.
func ExitJob(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, code int32, message note.Note) {
	j := LiveInstance(tx, group, id)
	if j == nil || j.Stopped {
		return
	}
	c := *j
	c.MachineRunning, c.Stopped, c.RunningSince = false, true, cmp.Or(c.RunningSince, tx.Now())
	if c.Job.Result == "" {
		c.ChangeJob(func(job *autoscaling.Job) { job.ExitCode = &code })
	}
	if code == 0 {
		EndJob(tx, &c, autoscaling.JobSucceeded, "")
		return
	}
	EndJob(tx, &c, autoscaling.JobFailed, message)
}

// DoubtJobs makes the unfinished jobs of a restored group UNKNOWN. None starts any more. A command that was running
// may go on until its timeout.
func DoubtJobs(tx *fsm.Tx, group autoscaling.UID) {
	doubtHookJobs(tx, group)
	for j := range tx.Jobs(group) {
		if j.State != autoscaling.InService {
			EndJob(tx, j, autoscaling.JobUnknown, note.JobRestored())
			continue
		}
		c := *j
		setJobResult(tx, &c, autoscaling.JobUnknown, note.JobRestored())
		PutInstance(tx, &c)
		releaseInstance(tx, &c)
	}
}

// setJobResult tells the job's deploy or task, too. j is the caller's own copy.
func setJobResult(tx *fsm.Tx, j *autoscaling.Instance, result autoscaling.JobState, reason note.Note) {
	if j.Job.Result != "" {
		return
	}
	j.ChangeJob(func(job *autoscaling.Job) { job.Result, job.Reason = result, reason })
	emitJob(tx, j, autoscaling.EventJobEnded)
	if j.Job.PreDeploy {
		concludePreDeploy(tx, j)
	}
	if j.IsBackup() {
		concludeBackup(tx, j)
	}
	if was := tx.ScheduledTask(j.Group, j.Job.Task); was != nil && was.LastJob == j.ID {
		t := *was
		t.JobFailure = ""
		if result == autoscaling.JobFailed || result == autoscaling.JobUnknown {
			t.JobFailure = assess.DescribeJob(j)
		}
		tx.PutScheduledTask(&t)
	}
}

func emitJob(tx *fsm.Tx, j *autoscaling.Instance, t autoscaling.EventType) {
	exitCode := ""
	if j.Job.ExitCode != nil {
		exitCode = decimal(*j.Job.ExitCode)
	}
	e := assess.GroupEvent(tx.Group(j.Group), t, string(j.ID), assess.DescribeJob(j))
	e.Details = autoscaling.NewDetails("state", string(j.JobState()), "exit_code", exitCode, "task", j.Job.Task)
	tx.Emit(e)
}
