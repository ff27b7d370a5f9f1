package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// RemoveForRefresh removes the instances in one activity. Convergence launches what is missing then. Those that
// have a task are only withdrawn.
func RemoveForRefresh(tx *fsm.Tx, g *autoscaling.Group, out []*autoscaling.Instance, cause, reason note.Note) {
	out = withdrawBusy(tx, g, out, reason)
	if len(out) == 0 {
		return
	}
	a := autoscaling.Activity{Kind: autoscaling.Refresh, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: cause}
	a.From = tx.Counts(g.UID).Capacity
	a.To = a.From
	for _, i := range out {
		if i.State.Counted() {
			a.To -= i.Capacity()
		}
	}
	opened := OpenActivity(tx, g, a)
	for _, i := range out {
		BeginRemoval(tx, g, disruption.Confirm(tx, i, disruption.Rollback), opened, reason)
	}
	PutActivity(tx, opened)
	SettleActivity(tx, opened.ID)
}

// withdrawBusy withdraws the instances that have a task, and returns the others.
func withdrawBusy(tx *fsm.Tx, g *autoscaling.Group, all []*autoscaling.Instance, why note.Note) (idle []*autoscaling.Instance) {
	for _, i := range all {
		switch v := disruption.Confirm(tx, i, disruption.Rollback); {
		case v.MayGo():
			idle = append(idle, i)
		case v.Action == disruption.Standby:
			withdraw(tx, g, i, why)
		}
	}
	return idle
}

// IsFirstLaunch reports whether the instance was launched to serve, and has not served yet.
func IsFirstLaunch(i *autoscaling.Instance) bool {
	return i.State.Launching() && !i.Served && !i.Warm && i.Origin != autoscaling.OriginAttached
}

// RemoveOldLaunches removes launches of other versions if the group's refresh has just succeeded without a wave.
// Until the next pass, one of them could enter service and stay. It removes at most limit, and returns how many. The
// caller must have put the group.
func RemoveOldLaunches(tx *fsm.Tx, group autoscaling.UID, limit int) int {
	g := tx.Group(group)
	f := g.Refresh
	if !f.Is(autoscaling.RefreshSuccessful) || f.OldLaunchesUntil() != tx.Now() || Suspends(g, autoscaling.ProcessTerminate) {
		return 0
	}
	goal := MatchVersion(tx.Reader, f.Target.Digest)
	var old []*autoscaling.Instance
	for i := range tx.Instances(group) {
		if len(old) == limit {
			break
		}
		if IsFirstLaunch(i) && !goal.Matches(i) {
			old = append(old, i)
		}
	}
	why := note.RefreshTakesBack(f.ID, string(f.State))
	RemoveForRefresh(tx, g, old, why, why)
	return len(old)
}
