package reports

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// ReleasedPatience is how long a released machine that its provider no longer lists is
// remembered: as long as a listing may be wrong.
const ReleasedPatience = 10 * time.Minute

// RecordMachineReleased records that the machine no longer bears our mark. A machine
// that still runs is remembered as released, so that no sweep touches it. So is one of a cloud, which may be started again.
func RecordMachineReleased(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || i.Step != autoscaling.StepRelease {
		return
	}
	c := *i
	c.Released = true
	if !c.Stopped || assess.Rents(tx.Reader, c.Provider) {
		rememberReleased(tx, &c)
	}
	lifecycle.FinishStep(tx, &c, "")
}

// RecordMachineLeftAlone ends the deletion of a machine that no longer bears its instance's mark, if the machine may be
// its users': it was attached, or may have been detached since a restored state was saved. It reports false for any other,
// whose deletion must keep failing: only that tells of a machine that still costs money.
func RecordMachineLeftAlone(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) bool {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || !isAt(i, autoscaling.TerminatingProceed, autoscaling.StepDelete) {
		return false
	}
	cluster := tx.Cluster()
	isFromRestoredState := len(cluster.AcceptedIncarnations) > 0 && cluster.Incarnation.BeganAfter(i.CreateTime)
	if i.Origin != autoscaling.OriginAttached && !isFromRestoredState {
		return false
	}
	c := *i
	c.Released = true
	rememberReleased(tx, &c)
	lifecycle.FinishStep(tx, &c, "")
	return true
}

// rememberReleased records the instance's machine as released, unless the instance has lost it and a caller is to decide about it.
func rememberReleased(tx *fsm.Tx, i *autoscaling.Instance) {
	o := tx.OrphanedMachine(i.Provider, i.MachineID)
	isUndecided := i.Stopped && o != nil && o.RemoveAfter == 0
	if !i.HasMachine() || isUndecided {
		return
	}
	g := tx.Group(i.Group)
	tx.PutReleased(&autoscaling.Released{
		Provider: i.Provider, MachineID: i.MachineID, Instance: i.ID, Namespace: g.Namespace, GroupID: g.ID,
		Addresses: i.Addresses, Time: tx.Now(), Activity: assess.ActivityOf(i), Host: i.Host,
	})
	tx.Emit(lifecycle.InstanceEvent(tx, i, autoscaling.EventMachineReleased, note.Text(i.MachineID)))
}

// ReleasedSeen reports whether a provider still has a released machine.
type ReleasedSeen struct {
	Provider  string
	MachineID string
	There     bool
}

// RecordReleasedSeen forgets a released machine that its provider has not had for
// ReleasedPatience.
func RecordReleasedSeen(tx *fsm.Tx, r ReleasedSeen) {
	known := tx.Released(r.Provider, r.MachineID)
	switch {
	case known == nil:
	case r.There && known.MissingSince != 0:
		c := *known
		c.MissingSince = 0
		tx.PutReleased(&c)
	case r.There:
	case known.MissingSince == 0:
		c := *known
		c.MissingSince = tx.Now()
		tx.PutReleased(&c)
	case tx.Now() >= known.MissingSince.Add(ReleasedPatience):
		tx.DeleteReleased(r.Provider, r.MachineID)
	}
}
