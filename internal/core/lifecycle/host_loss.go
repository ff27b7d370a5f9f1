package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// isFenced reports whether no machine of the instance's host runs any more.
func isFenced(r fsm.Reader, i *autoscaling.Instance) bool {
	h := r.Host(i.Provider, i.Host)
	return h != nil && h.Fenced
}

// isGivenUp reports whether nothing can be found out about the instance's machine, and the
// instance is not waited for.
func isGivenUp(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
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
	case !i.ID.IsJob() && !IsStaying(i): // its group does not count on it any more
		return false
	case i.ID.IsJob() && IsStaying(i) && JobMayHaveStarted(i):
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
	waits := func(i *autoscaling.Instance) bool { return IsStaying(i) && !i.Warm && WhyTwoMightHarm(r, i) != "" }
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
	mayWork := hadWork && i.MachineRunning && !i.Stopped && !leavesAlive(i)
	return i.HostLost && i.State == autoscaling.TerminatingProceed && isPastStop && mayWork
}

// WaitsForFence reports whether an instance on a lost host stays until a caller says that its machine does not run.
func WaitsForFence(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	return h.LostSince != 0 && !h.Fenced && g != nil && g.KeepUnknown && !FailsOver(r, i)
}

// isLostLaunch reports whether the launch is given up with its host, also in an exclusive group, and without another
// host.
func isLostLaunch(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	if h.Fenced && AwaitsMachine(i) {
		return true
	}
	return h.LostSince != 0 && !i.ID.IsJob() && IsFirstLaunch(i) && FailsOver(r, i)
}

// isMovable reports whether the instance's machine is being made and can be made on another host.
func isMovable(r fsm.Reader, i *autoscaling.Instance) bool {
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

// FollowsHost reports whether the record of an instance agrees with the state of its host, which
// may be nil.
func FollowsHost(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	switch {
	case i.HostLost != isGivenUp(r, h, i):
		return false
	case h == nil || !h.IsSilent():
		return true
	case h.Fenced && (i.MachineID != "" && !i.Stopped || i.Step == autoscaling.StepDelete):
		return false
	case isLostLaunch(r, h, i):
		return false
	}
	return !isMovable(r, i)
}

// FollowHost changes an instance whose host no longer responds, is lost, or is back.
//
// A machine that is being made is made elsewhere, for another instance. An instance that serves is
// replaced once its host is lost. If the host is back before the replacement serves, the instance
// stays. Whatever has left meanwhile is removed when the host responds.
func FollowHost(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := LiveInstance(tx, group, id)
	if i == nil {
		return
	}
	h := tx.Host(i.Provider, i.Host)
	switch {
	case FollowsHost(tx.Reader, h, i):
		return
	case h != nil && h.IsSilent() && isMovable(tx.Reader, i):
		moveLaunch(tx, i, note.HostIsSilent(h.ID))
		return
	case h != nil && isLostLaunch(tx.Reader, h, i):
		moveLaunch(tx, i, note.HostIsLost(h.ID))
		return
	case i.HostLost && !isGivenUp(tx.Reader, h, i) && i.Counted():
		KeepReplaced(tx, i)
	}
	c := *i
	c.HostLost = isGivenUp(tx.Reader, h, i)
	if i.HostLost && !c.HostLost {
		yieldToSuccessor(tx.Reader, &c)
	}
	if !c.HostLost && MissedStop(i) {
		c.RetryTime = 0
		beginStep(tx, tx.Group(group), &c, autoscaling.StepStop)
	}
	if c.HostLost && c.State == autoscaling.TerminatingProceed && (c.Step == autoscaling.StepStop || c.Step == autoscaling.StepDelete && h.Fenced) {
		FinishStep(tx, &c, note.HostIsLost(h.ID)) // the machine is removed when the host responds
	} else {
		PutInstance(tx, &c)
	}
	if h != nil && h.Fenced {
		EndMachine(tx, group, id, true, "")
	}
}

// KeepReplaced lets an instance stay that is healthy again while its replacement is starting.
// Convergence removes the surplus.
func KeepReplaced(tx *fsm.Tx, i *autoscaling.Instance) {
	for r := range tx.ReplacingInstances(i.Group) {
		if a := tx.Activity(r.Activity); r.Replaces == i.ID && a != nil && a.Trigger.Kind == autoscaling.TriggerHealthCheck {
			c := *r
			c.Replaces = ""
			PutInstance(tx, &c)
			return
		}
	}
}

// moveLaunch gives up a launch, and begins another one in the same activity. It counts as no
// failure.
func moveLaunch(tx *fsm.Tx, i *autoscaling.Instance, why note.Note) {
	c := *i
	c.HostLost = true
	EnterState(tx, &c, firstStateOfFailure(c.State), why)
	running := tx.Activity(i.Activity)
	if running == nil || running.Status != autoscaling.ActivityInProgress {
		return // convergence makes up for it
	}
	g, a := *tx.Group(i.Group), *running
	a.LaunchesCancelled++
	if l := prepareLaunch(tx, &g, &a); l != nil && !i.Warm { // the warm pool is filled within its own bound
		l.use(startElsewhere(tx.Reader, i, tx.Now()))
		zones := l.placements.zones
		if isTiedToZone(tx, i) {
			zones = []string{i.Zone}
		}
		if zone, t, ok := l.placements.find(zones, min(l.room, i.Capacity())); ok {
			l.launch(zone, t, i.Replaces)
		}
	}
	PutGroup(tx, &g)
	PutActivity(tx, &a)
	SettleActivity(tx, a.ID)
}
