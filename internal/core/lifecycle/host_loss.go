package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// isFenced reports whether no machine of the instance's host runs any more.
func isFenced(r fsm.Reader, i *autoscaling.Instance) bool {
	h := r.Host(i.Provider, i.Host)
	return h != nil && h.Fenced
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
	case storage.FollowsHost(tx.Reader, h, i):
		return
	case h != nil && h.IsSilent() && storage.IsMovable(tx.Reader, i):
		moveLaunch(tx, i, note.HostIsSilent(h.ID))
		return
	case h != nil && storage.IsLostLaunch(tx.Reader, h, i):
		moveLaunch(tx, i, note.HostIsLost(h.ID))
		return
	case i.HostLost && !storage.IsGivenUp(tx.Reader, h, i) && i.Counted():
		KeepReplaced(tx, i)
	}
	c := *i
	c.HostLost = storage.IsGivenUp(tx.Reader, h, i)
	if i.HostLost && !c.HostLost {
		yieldToSuccessor(tx.Reader, &c)
	}
	if !c.HostLost && storage.MissedStop(i) {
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
		l.use(admission.StartElsewhere(tx.Reader, i, tx.Now()))
		zones := l.placements.Zones
		if isTiedToZone(tx, i) {
			zones = []string{i.Zone}
		}
		if zone, t, ok := l.placements.Find(zones, min(l.room, i.Capacity())); ok {
			l.launch(zone, t, i.Replaces)
		}
	}
	PutGroup(tx, &g)
	PutActivity(tx, &a)
	SettleActivity(tx, a.ID)
}
