package disruption

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Hold is something that keeps an instance, or a set of such things.
type Hold uint8

// The holds, in the order of the table's columns.
const (
	// Protection is a protection without an expiry.
	Protection Hold = 1 << iota
	// Job is a job that runs in the instance.
	Job
	// Task is a protection with an expiry, which a worker sets for each task.
	Task
	// StaleTask is the protection of a task or a job whose machine has ended, or whose host is lost.
	StaleTask
	// SingleUse is an instance of a single-use group without a busy check, unless it is unhealthy,
	// or the metric of its queue shows no work.
	SingleUse
	// Busy is a busy check that has not just answered idle. It does not hold an unhealthy instance, although that may finish.
	Busy
	// Window is a `maintenanceWindow` that is closed. It holds only what has not begun.
	Window

	holdCount   = iota
	protections = Protection | Job | Task | StaleTask
)

// holdsOf returns what may hold the instance, without reading its answer. g may be nil.
func holdsOf(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) (holds Hold) {
	if i.Protected {
		holds = protectionsOf(i)
	}
	if MayHaveTask(r, g, i) {
		holds |= SingleUse
	}
	if MayBeBusy(g, i) {
		holds |= Busy
	}
	return holds
}

func protectionsOf(i *autoscaling.Instance) (holds Hold) {
	if i.ProtectionEnd() == autoscaling.Never {
		holds |= Protection
	}
	if i.JobsUntil() != autoscaling.Never {
		holds |= Job
	}
	if max(i.ProtectedUntil, i.SelfProtectedUntil) != autoscaling.Never {
		holds |= Task
	}
	if holds&(Job|Task) != 0 && !i.HasProtectedTask() {
		return holds&Protection | StaleTask
	}
	return holds
}

// IsPastRenewals reports whether the instance has been due to leave for so long that it cannot renew its protection.
// An expired one is due from the first opening of the window that its present task has met.
func (d Decider) IsPastRenewals(i *autoscaling.Instance) bool {
	due := i.WithdrawTime()
	if d.IsExpired(i) {
		due = autoscaling.Earliest(due, d.g.MaintenanceWindow.OpenFrom(max(i.LifetimeUntil, i.LateTaskTime())))
	}
	return due != autoscaling.Never && d.now >= due.Add(autoscaling.MaxProtection)
}

// JobIn returns an unfinished job that runs in the instance, or nil. A hook's job holds its instance by the hook.
func JobIn(r fsm.Reader, i *autoscaling.Instance) *autoscaling.Instance {
	for j := range r.Jobs(i.Group) {
		protects := j.Job.Hook == nil && !j.IsBackup()
		if protects && j.Job.Instance == i.ID && j.Job.Result == "" {
			return j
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
