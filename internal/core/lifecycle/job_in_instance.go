package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// StartJobInInstance records a job that runs in an instance of the version's configuration. It needs no place, so it
// goes on to step CREATE, in which it gets its instance.
func StartJobInInstance(
	tx *fsm.Tx, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, job autoscaling.Job,
) autoscaling.InstanceID {
	spec := newSpec(tx, g, v)
	spec.Job = &job
	spec.CPUMillis = 0
	spec.MemoryMiB = 0
	spec.TokenKey = 0
	j := autoscaling.Instance{InstanceSpec: spec, ID: autoscaling.JobID(tx.NewInstanceID()), CreateTime: tx.Now()}
	EnterState(tx, &j, autoscaling.Initial, "")
	emitJob(tx, &j, autoscaling.EventJobStarted)
	EnterState(tx, &j, autoscaling.Pending, "")
	return j.ID
}

// protectForJob protects the instance like a worker with a task. The job ends before the expiry, unless it takes longer than
// any protection lasts.
func protectForJob(tx *fsm.Tx, j *autoscaling.Instance) {
	until := max(j.LaunchDeadline, tx.Now()).Add(j.Job.Spec.TimeoutOrDefault())
	until = min(until, tx.Now().Add(autoscaling.MaxProtection))
	tx.ChangeInstance(j.Group, j.Job.Instance, func(i *autoscaling.Instance) bool {
		RecordLateTask(tx, i)
		i.ProtectForJobs(max(until, i.JobsUntil()))
		return true
	})
}

// releaseInstance ends that protection if the job that has just ended was the last one in its instance.
func releaseInstance(tx *fsm.Tx, ended *autoscaling.Instance) {
	i := LiveInstance(tx, ended.Group, ended.Job.Instance)
	if i == nil || i.JobsUntil() == autoscaling.Never || disruption.JobIn(tx.Reader, i) != nil {
		return
	}
	c := *i
	c.ProtectForJobs(autoscaling.Never)
	tx.PutInstance(&c)
}

// BindJob records the command that the provider has prepared in the instance. The job never gets another one. If the
// instance has begun to leave meanwhile, nothing is recorded, and the command never starts.
func BindJob(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, in *autoscaling.Instance, command string) {
	j := LiveInstance(tx, group, id)
	if j == nil || j.Step != autoscaling.StepCreate {
		return
	}
	protects := j.Job.Hook == nil
	current := LiveInstance(tx, group, in.ID)
	isLeaving := current == nil || !replace.TakesJob(tx.Reader, current, tx.Now())
	if protects && isLeaving {
		return
	}
	c := *j
	c.MachineID = command
	c.MachineCreateTime = tx.Now()
	c.StatusReason = ""
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Version = cmp.Or(in.Version, s.Version) })
	c.ChangeJob(func(job *autoscaling.Job) {
		job.Instance = in.ID
		job.Host = in.Host
	})
	if protects {
		protectForJob(tx, &c)
	}
	FinishStep(tx, &c, "")
}

// EndCommand records that the command of a job does not run, and has no exit code.
func EndCommand(
	tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, result autoscaling.JobState, reason note.Note,
) {
	j := LiveInstance(tx, group, id)
	if j == nil || j.Stopped {
		return
	}
	c := *j
	c.MachineRunning = false
	c.Stopped = true
	EndJob(tx, &c, result, reason)
}
