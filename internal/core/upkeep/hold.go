package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// HoldCluster begins a new incarnation of the cluster whose state is held until a caller confirms
// it. Machines of the incarnations before, and of the former ones given, can be adopted then. The new
// incarnation is later than all of these.
func HoldCluster(tx *fsm.Tx, hold autoscaling.Hold, former ...autoscaling.UID) {
	c := *tx.Cluster()
	hold.Time = tx.Now()
	c.Hold = &hold
	c.AcceptedIncarnations = append(append(slices.Clone(c.AcceptedIncarnations), former...), c.Incarnation)
	slices.Sort(c.AcceptedIncarnations)
	c.AcceptedIncarnations = slices.Compact(c.AcceptedIncarnations)
	c.Incarnation = autoscaling.NextIncarnation(tx.Now(), tx.NewUID(), c.AcceptedIncarnations...)
	tx.PutCluster(&c)
	doubtAlerts(tx)
}

// doubtAlerts lets targets be told again of the findings that last, since their alerts may not have been delivered.
func doubtAlerts(tx *fsm.Tx) {
	for l := range tx.AlertLedgers() {
		next := *l
		next.Entries = slices.Clone(l.Entries)
		for n := range next.Entries {
			next.Entries[n].Confirmed = 0
			next.Entries[n].Told = 0
		}
		tx.PutAlertLedger(&next)
	}
}

// holdRecords adapts the records of a state that is to be held: each group says so,
// notifications that are not delivered yet become dead letters, and no machine is to be
// removed any more.
func holdRecords(d *fsm.Draft, why note.Note) {
	d.Do(func(tx *fsm.Tx) {
		for g := range tx.Groups("") {
			c := *g
			if g.Refresh.IsOnTrial() { // the version may have served for months since
				c.SetTrial(autoscaling.NoTrial)
			}
			if lifecycle.RaiseCondition(tx, &c, autoscaling.ConditionRestored, "HELD", why) || g.Refresh.IsOnTrial() {
				tx.PutGroup(&c)
			}
			lifecycle.DoubtJobs(tx, g.UID)
			lifecycle.DoubtPreDeploy(tx, g.UID)
		}
		for t := range tx.NotificationTargets("") {
			dropDeliveries(tx, t.UID)
		}
		for o := range tx.Orphans() {
			kept := *o
			kept.RemoveAfter = 0
			tx.PutOrphan(&kept)
		}
	})
}

func dropDeliveries(tx *fsm.Tx, target autoscaling.UID) {
	for d := range tx.Deliveries(target) {
		if d.State != autoscaling.DeliveryPending {
			continue
		}
		c := *d
		c.State, c.EndTime, c.NextTime, c.LastError = autoscaling.DeliveryDead, tx.Now(), 0, note.DeliveryDropped()
		tx.PutDelivery(&c)
	}
}

// Recovered returns the state as it is after a recovery from the data of one node: held, with a
// new incarnation that is also later than the known ones.
func Recovered(v fsm.View, now autoscaling.Time, ids fsm.IDs, known ...autoscaling.UID) fsm.View {
	why := note.StateRecovered()
	d := v.Draft(now, ids)
	hold := autoscaling.Hold{Why: why, StateTime: v.Stamp()}
	if before := v.Hold(); before != nil { // the state is as old as it was, and its machines are still those of another cluster
		hold = *before
		hold.Why = why
	}
	d.Do(func(tx *fsm.Tx) { HoldCluster(tx, hold, known...) })
	holdRecords(d, why)
	return d.View()
}
