package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// SetRefresh gives the caller's own copy of a group its new or changed refresh. It emits an event if the refresh has
// entered another state, and keeps the condition NOT_ROLLED_OUT true.
func SetRefresh(tx *fsm.Tx, g *autoscaling.Group, f autoscaling.RefreshStatus) {
	if f.State == autoscaling.RefreshSuccessful {
		f = versions.WithEarlierSource(f)
	}
	was := g.Refresh
	g.Refresh = &f
	movePins(tx.Reader, g, was)
	isNew := was == nil || was.ID != f.ID
	if isNew {
		mayBeInGap := was.Is(autoscaling.RefreshCancelled) && was.HadOpenPorts
		isStopped := len(g.ServiceNames) > 0 && assess.ReturningInstance(tx.Reader, g) != nil
		f.HadOpenPorts = mayBeInGap || isStopped || len(assess.UsualPorts(tx.Reader, g)) > 0
	}
	if isNew || was.State != f.State {
		f.WatchWarning = versions.WatchWarning(g)
		if !f.Runs() {
			f.EndTime, f.WaitTime, f.FrozenTime, f.Owed, f.Approved = tx.Now(), 0, 0, 0, false
		}
		if isNew || !f.Advances() && f.State != autoscaling.RefreshRolledBack {
			mismatches := g.Mismatches
			ResetLaunchFailures(tx, g) // they were those of another version
			if !isNew {
				g.Mismatches = mismatches // each names its version
			}
		}
		e := assess.GroupEvent(g, autoscaling.EventRefreshChanged, "", note.RefreshEntered(f.ID, f.Source.String(), f.Target.String(),
			string(f.State), f.Message()))
		e.Details = autoscaling.NewDetails("refresh", decimal(f.ID), "state", string(f.State),
			"source", f.Source.String(), "target", f.Target.String())
		tx.Emit(e)
	}
	if named, _ := assess.NamedVersion(tx.Reader, g); f.Runs() || !f.HoldsBack || named == nil || named.Digest == f.Source.Digest {
		ClearCondition(tx, g, autoscaling.ConditionNotRolledOut)
		return
	}
	RaiseCondition(tx, g, autoscaling.ConditionNotRolledOut, string(f.State),
		note.RefreshNotRolledOut(f.Source.String(), f.ID, f.Target.String(), string(f.State), f.Cause))
}

// EnterRollback returns the refresh on its way back to its source.
func EnterRollback(f autoscaling.RefreshStatus, cause note.Note, now autoscaling.Time) autoscaling.RefreshStatus {
	f.State, f.Cause, f.Progress = autoscaling.RefreshRollingBack, cause, ""
	f.CancelAsked = false
	f.Trial = autoscaling.NoTrial
	f.Replaced, f.Remaining = 0, f.Replaced
	f.RollbackTime, f.ProgressTime = now, now
	f.EndTime, f.WaitTime, f.FrozenTime, f.Owed, f.Approved, f.HoldsBack = 0, 0, 0, 0, false, false
	return f
}

// CountRefreshFailure counts an instance that has failed to launch or become unhealthy, if a refresh is to judge it.
func CountRefreshFailure(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	g := tx.Group(i.Group)
	if g == nil || !g.Refresh.Advances() || i.HostLost || i.Warm || i.CreateTime < g.Refresh.StartTime {
		return
	}
	if assess.IsInterruption(reason) || mayRunElsewhere(tx.Reader, i) {
		return
	}
	if goal := versions.MatchRefreshGoal(tx.Reader, g.Refresh); !goal.Matches(i) {
		return
	}
	c, f := *g, *g.Refresh
	if isFinishedWorker(g, i, reason, tx.Now()) {
		countFinish(tx, &f, i, reason)
	} else {
		f.Failures++
		f.LastFailure = note.RefreshInstanceFailed(i.ID, reason)
	}
	c.Refresh = &f
	tx.PutGroup(&c)
}

// launchesCanaries reports whether the instances that the activity launches now are canaries.
func launchesCanaries(g *autoscaling.Group, a *autoscaling.Activity) bool {
	if !g.Refresh.HasCanaries() {
		return false
	}
	return a.Kind == autoscaling.Refresh || g.Refresh.Owed > 0
}

// payRefresh counts a launch against what a wave of the refresh has removed. g is the caller's own copy.
func payRefresh(g *autoscaling.Group, capacity int32) {
	if g.Refresh != nil && g.Refresh.Owed > 0 {
		f := *g.Refresh
		f.Owed = max(0, f.Owed-capacity)
		g.Refresh = &f
	}
}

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

// RemoveOldLaunches removes launches of other versions if the group's refresh has just succeeded without a wave.
// Until the next pass, one of them could enter service and stay. It removes at most limit, and returns how many. The
// caller must have put the group.
func RemoveOldLaunches(tx *fsm.Tx, group autoscaling.UID, limit int) int {
	g := tx.Group(group)
	f := g.Refresh
	if !f.Is(autoscaling.RefreshSuccessful) || f.OldLaunchesUntil() != tx.Now() || assess.Suspends(g, autoscaling.ProcessTerminate) {
		return 0
	}
	goal := versions.MatchVersion(tx.Reader, f.Target.Digest)
	var old []*autoscaling.Instance
	for i := range tx.Instances(group) {
		if len(old) == limit {
			break
		}
		if assess.IsFirstLaunch(i) && !goal.Matches(i) {
			old = append(old, i)
		}
	}
	why := note.RefreshTakesBack(f.ID, string(f.State))
	RemoveForRefresh(tx, g, old, why, why)
	return len(old)
}
