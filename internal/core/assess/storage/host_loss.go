package storage

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// When a host stops responding (is silent), its machines may be dead or only cut off. To give an instance up is to wait for it
// no longer, although its machine may still run. The more harm a second copy could do, the more evidence that takes.
//
// While the host is merely unreachable, AS gives up only instances that are leaving and never served, and moves launches that
// can be made elsewhere. Once the host counts as lost, the others are given up too, with two exceptions. Where two copies might
// do harm, a health check or a caller has to confirm the loss first. A group with KeepUnknown waits until the host is fenced: a
// caller says that none of its machines runs. Neither exception holds for an instance that fails over: it has no data, and its
// exclusive group has asked for that with `failover`.

// IsGivenUp reports whether nothing can be found out about the instance's machine, and the
// instance is not waited for.
func IsGivenUp(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	switch {
	case h == nil || !h.IsSilent():
		return false
	case !i.Served && i.State.LeavingForGood():
		return true
	}
	return h.LostSince != 0 && !WaitsForFence(r, h, i) && !NeedsConfirmation(r, h, i)
}

// NeedsConfirmation reports whether an instance or job is not given up before a health check or a caller confirms the
// loss of its host. Any job that may run is waited for, but its timeout bounds that.
func NeedsConfirmation(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	switch {
	case !h.Unconfirmed, FailsOver(r, i):
		return false
	case !i.ID.IsJob() && !assess.IsStaying(i): // its group does not count on it any more
		return false
	case i.ID.IsJob() && assess.IsStaying(i) && assess.JobMayHaveStarted(i):
		return true
	}
	return WhyTwoMightHarm(r, i) != ""
}

// WhyTwoMightHarm returns why it might do harm to replace the instance while its machine still runs, or "".
func WhyTwoMightHarm(r fsm.Reader, i *autoscaling.Instance) note.Note {
	g := r.Group(i.Group)
	volumes := r.ConfigurationVersion(i.Configuration, i.Version).WritableVolumes()
	switch {
	case len(volumes) > 0:
		return note.GroupWritesVolume(volumes[0])
	case g.FailsOver():
		return describeData(r, g, i)
	case g.KeepUnknown:
		return note.GroupKeepsUnknown()
	case g.Settings().Max == 1 && !g.Failover:
		return note.GroupHasMaxOne()
	}
	return ""
}

// AwaitsConfirmation reports whether an instance or job on the host waits for a person, because a second one might do
// harm. If the host is rented, it is not given back meanwhile.
func AwaitsConfirmation(r fsm.Reader, h *autoscaling.Host) bool {
	if !h.Unconfirmed {
		return false
	}
	waits := func(i *autoscaling.Instance) bool {
		return assess.IsStaying(i) && !i.Warm && WhyTwoMightHarm(r, i) != ""
	}
	for i := range r.InstancesOnHost(h.Provider, h.ID) {
		if waits(i) {
			return true
		}
	}
	return slices.ContainsFunc(r.JobsOnHost(h.Provider, h.ID), waits)
}

// MissedStop reports whether the instance has passed the step STOP only because its host was lost. If the host
// returns, the machine is stopped before it is removed, so that a worker can finish its task.
func MissedStop(i *autoscaling.Instance) bool {
	isPastStop := i.Step == autoscaling.StepRevoke || i.Step == autoscaling.StepDelete
	hadWork := i.Served || i.Finish() != nil
	mayWork := hadWork && i.MachineRunning && !i.Stopped && !assess.LeavesAlive(i)
	return i.HostLost && i.State == autoscaling.TerminatingProceed && isPastStop && mayWork
}

// WaitsForFence reports whether an instance on a lost host stays until a caller says that its machine does not run.
func WaitsForFence(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	return h.LostSince != 0 && !h.Fenced && g != nil && g.KeepUnknown && !FailsOver(r, i)
}

// IsLostLaunch reports whether a launch is given up with its host, even if the group is exclusive or no other host is open.
func IsLostLaunch(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	if h.Fenced && assess.AwaitsMachine(i) {
		return true
	}
	return h.LostSince != 0 && !i.ID.IsJob() && assess.IsFirstLaunch(i) && FailsOver(r, i)
}

// IsMovable reports whether the instance's machine is being made and can be made on another host.
func IsMovable(r fsm.Reader, i *autoscaling.Instance) bool {
	if i.ID.IsJob() || r.Group(i.Group).Exclusive || i.Restarts() {
		return false // it may have started
	}
	if i.State != autoscaling.Pending || i.Origin != autoscaling.OriginCreated || i.MachineRunning {
		return false
	}
	d := disruption.NewDecider(r, r.Group(i.Group), autoscaling.Never, nil)
	if i.RunsProgram() && !d.Decide(i, disruption.Relocation).MayGo() {
		return false // it waits for its host, like an instance in service
	}
	for h := range r.Hosts(i.Provider) {
		if h.IsOpen() {
			return true
		}
	}
	return false
}

// FollowsHost reports whether the instance's record already reflects the state of its host, so that nothing has to be written. h
// may be nil.
func FollowsHost(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	switch {
	case i.HostLost != IsGivenUp(r, h, i):
		return false
	case h == nil || !h.IsSilent():
		return true
	case h.Fenced && (i.MachineID != "" && !i.Stopped || i.Step == autoscaling.StepDelete):
		return false
	case IsLostLaunch(r, h, i):
		return false
	}
	return !IsMovable(r, i)
}
