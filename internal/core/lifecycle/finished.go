package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// Some workers exit with status 0 after a number of tasks, and are replaced. This file lets a refresh tell them from a
// version that exits without working: that one's instances end sooner than the old ones do, each time.

// runLength is roughly how long an instance has run. Finer times would compare the tasks, and not the versions.
type runLength uint8

const (
	neverServed runLength = iota
	servedBriefly
	servedLonger
)

func runLengthOf(i *autoscaling.Instance, end autoscaling.Time) runLength {
	switch {
	case !i.Served:
		return neverServed
	case end.Sub(assess.ServedAt(i)) < versions.BriefService:
		return servedBriefly
	}
	return servedLonger
}

// isFinishedWorker reports whether an exit that is reported now would be no crash outside a refresh.
func isFinishedWorker(g *autoscaling.Group, i *autoscaling.Instance, reason note.Note, now autoscaling.Time) bool {
	if len(g.Balancers) > 0 || !assess.HasFinished(reason) {
		return false
	}
	hasLasted := i.Served && now.Sub(assess.ServedAt(i)) >= versions.ShortService
	return hasLasted || assess.IsWorker(g, i)
}

// countFinish counts a new worker that has exited with status 0 in f, the caller's own copy of the group's refresh.
func countFinish(tx *fsm.Tx, f *autoscaling.RefreshStatus, i *autoscaling.Instance, reason note.Note) {
	warmsUpAlone := f.State != autoscaling.RefreshCanary && !assess.BeingReplaced(tx.Reader, i.Group)[i.Replaces]
	hasOwnPlace := !i.Canary || warmsUpAlone
	if hasOwnPlace && !f.Promoted {
		f.Owed += i.Capacity() // its successor is new, too, or the waves would reach no checkpoint
	}
	if f.Finished >= versions.ProvingFinishes || mayHaveWorked(tx.Reader, f, i, tx.Now()) {
		f.Finished++
		return
	}
	f.QuickExits++
	if f.QuickExits >= versions.MaxQuickExits*(1+f.Finished) {
		f.Failures = max(f.Failures+1, f.QuickExits)
		f.LastFailure = note.RefreshInstanceFailed(i.ID, note.ExitsAtOnce(f.QuickExits, reason))
	}
}

// mayHaveWorked compares the instance with the old ones that have finished. If none has, its time alone proves nothing: a
// program may load slowly, and then crash with status 0.
func mayHaveWorked(r fsm.Reader, f *autoscaling.RefreshStatus, i *autoscaling.Instance, now autoscaling.Time) bool {
	shortest, isKnown := shortestOldRun(r, i.Group, f)
	return runLengthOf(i, now) >= shortest && (isKnown || !lacksProof(r, i))
}

// lacksProof reports whether the instance's version has never answered a check that proves a worker.
func lacksProof(r fsm.Reader, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	id := g.CheckIDOf(r.ConfigurationVersion(i.Configuration, i.Version))
	return id != "" && g.BusyCheckOf(i).ReplaceSilent && assess.WatchesWorkers(r, g) && g.Answered(id) == nil
}

// shortestOldRun returns how briefly instances of the refresh's source have lately served before they finished, and whether
// any has. It is at least servedBriefly.
func shortestOldRun(r fsm.Reader, group autoscaling.UID, f *autoscaling.RefreshStatus) (_ runLength, isKnown bool) {
	source := versions.MatchVersion(r, f.Source.Digest)
	goal := versions.MatchRefreshGoal(r, f)
	compared := 0
	for i := range r.FinalInstances(group) { // the newest first
		isOld := source.Matches(i) && !goal.Matches(i)
		hasFinished := assess.HasFinished(i.UnhealthyReason()) || assess.HasFinished(i.Failure())
		if isOld && hasFinished && runLengthOf(i, i.UnhealthySince()) < servedLonger {
			return servedBriefly, true
		}
		isKnown = isKnown || isOld && hasFinished
		compared++
		if compared == versions.MaxCompared {
			break
		}
	}
	return servedLonger, isKnown
}
