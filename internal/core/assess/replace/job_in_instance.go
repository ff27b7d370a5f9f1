package replace

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A job is a command that runs once. With `asctl job run --in-instance` it gets no machine of its own, and runs inside an
// instance that serves. AS then protects that instance from removal until the job ends. This file chooses the instance. It passes
// over those that are about to leave or stop, since the job would either be cut off or hold up their replacement.

// InstanceForJob returns the newest instance in service that the job may run in, or nil. The right to run the job was
// checked for its configuration, and an instance of another one may have other secrets. A hook's job runs only in
// the instance that waits for it.
func InstanceForJob(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) *autoscaling.Instance {
	if j.Job.Hook != nil {
		return r.Instance(j.Group, j.Job.Hook.Instance)
	}
	for i := range r.NewestInstances(j.Group) {
		if i.Configuration == j.Configuration && i.Provider == j.Provider && TakesJob(r, i, now) {
			return i
		}
	}
	return nil
}

// TakesJob reports whether the instance serves, and a protection could keep it until a job has ended.
func TakesJob(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) bool {
	if i.State != autoscaling.InService || !i.MachineRunning || i.HostLost {
		return false
	}
	if i.HasProtectedTask() { // it stays for that task anyway
		return true
	}
	g := r.Group(i.Group)
	return !IsNextToLeave(r, g, i, now) && !StopsForVolumes(r, g, i) && !ReplacedDespiteProtection(r, g.UID)[i.ID]
}
