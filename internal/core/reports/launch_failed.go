package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// LaunchFailure is a provider's refusal to create or start an instance's machine.
type LaunchFailure struct {
	Group    autoscaling.UID
	Instance autoscaling.InstanceID
	// OutOfCapacity says that the zone or type has no room; the next one is tried at once.
	OutOfCapacity bool
	QuotaExceeded bool // of the account at the provider
	Message       note.Note
	Blocked       bool // by a frozen node, or by an accident on the platform
	JobMayRun     bool // its command may have started
}

// RecordLaunchFailed gives the launch up, or continues it in the next placement if the
// provider had no room.
func RecordLaunchFailed(tx *fsm.Tx, r LaunchFailure) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || i.State != autoscaling.Pending || (i.Step != autoscaling.StepCreate && i.Step != autoscaling.StepStart) {
		return
	}
	if r.OutOfCapacity && i.Origin != autoscaling.OriginAttached && i.Step == autoscaling.StepCreate &&
		lifecycle.TryNextPlacement(tx, i, r.Message) {
		return
	}
	if (r.OutOfCapacity || r.QuotaExceeded) && i.Counted() {
		lifecycle.StopWaitsWhileOff(tx, r.Group)
	}
	if r.JobMayRun {
		lifecycle.EndJob(tx, i, autoscaling.JobUnknown, r.Message)
		return
	}
	if r.Blocked {
		lifecycle.FailBlockedLaunch(tx, i, r.Message)
		return
	}
	lifecycle.FailLaunch(tx, i, r.Message)
}
