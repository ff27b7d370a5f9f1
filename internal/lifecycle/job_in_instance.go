package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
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

// InstanceForJob returns the newest instance in service that the job may run in, or nil. The right to run the job was
// checked for its configuration, and an instance of another one may have other secrets. A hook's job runs only in
// the instance that waits for it.
func InstanceForJob(r fsm.Reader, j *autoscaling.Instance) *autoscaling.Instance {
	if j.Job.Hook != nil {
		return r.Instance(j.Group, j.Job.Hook.Instance)
	}
	for i := range r.NewestInstances(j.Group) {
		serves := i.State == autoscaling.InService && i.MachineRunning && !i.HostLost
		if serves && i.Configuration == j.Configuration && i.Provider == j.Provider {
			return i
		}
	}
	return nil
}

// CommandOnHost returns a backup or a job in an instance that the group runs on the host, or nil.
func CommandOnHost(r fsm.Reader, group autoscaling.UID, h *autoscaling.Host) *autoscaling.Instance {
	for j := range r.Jobs(group) {
		if j.Provider == h.Provider && j.Job.Host == h.ID && j.Job.Result == "" {
			return j
		}
	}
	return nil
}

// BindJob records the command that the provider has prepared in the instance. The job never gets another one.
func BindJob(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, in *autoscaling.Instance, command string) {
	j := LiveInstance(tx, group, id)
	if j == nil || j.Step != autoscaling.StepCreate {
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
