package lifecycle

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// Some workers exit with status 0 after a number of tasks, and are replaced. This file lets a refresh tell them from a
// version that exits without working: that one's instances end sooner than the old ones do, each time.

const (
	// ShortService is how long an instance has to serve before its failure says nothing about launches.
	ShortService = time.Minute
	// BriefService is how long a program may need to load, only to exit.
	BriefService = 5 * time.Second
	// maxQuickExits is the number of quick exits that fails a refresh. Each instance that has finished allows as many more.
	maxQuickExits = 3
	// provingFinishes show that a version works. A single one may be a quick exit that was noticed late.
	provingFinishes = 3
	// maxCompared bounds the ended instances that a quick exit is compared with.
	maxCompared = 100
)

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
	case end.Sub(servedAt(i)) < BriefService:
		return servedBriefly
	}
	return servedLonger
}

// isFinishedWorker reports whether an exit that is reported now would be no crash outside a refresh.
func isFinishedWorker(g *autoscaling.Group, i *autoscaling.Instance, reason note.Note, now autoscaling.Time) bool {
	if len(g.Balancers) > 0 || !HasFinished(reason) {
		return false
	}
	hasLasted := i.Served && now.Sub(servedAt(i)) >= ShortService
	return hasLasted || IsWorker(g, i)
}

// countFinish counts a new worker that has exited with status 0 in f, the caller's own copy of the group's refresh.
func countFinish(tx *fsm.Tx, f *autoscaling.RefreshStatus, i *autoscaling.Instance, reason note.Note) {
	warmsUpAlone := f.State != autoscaling.RefreshCanary && !BeingReplaced(tx.Reader, i.Group)[i.Replaces]
	hasOwnPlace := !i.Canary || warmsUpAlone
	if hasOwnPlace && !f.Promoted {
		f.Owed += i.Capacity() // its successor is new, too, or the waves would reach no checkpoint
	}
	if f.Finished >= provingFinishes || mayHaveWorked(tx.Reader, f, i, tx.Now()) {
		f.Finished++
		return
	}
	f.QuickExits++
	if f.QuickExits >= maxQuickExits*(1+f.Finished) {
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
	return id != "" && g.BusyCheckOf(i).ReplaceSilent && WatchesWorkers(r, g) && g.Answered(id) == nil
}

// shortestOldRun returns how briefly instances of the refresh's source have lately served before they finished, and whether
// any has. It is at least servedBriefly.
func shortestOldRun(r fsm.Reader, group autoscaling.UID, f *autoscaling.RefreshStatus) (_ runLength, isKnown bool) {
	source := MatchVersion(r, f.Source.Digest)
	goal := MatchRefreshGoal(r, f)
	compared := 0
	for i := range r.FinalInstances(group) { // the newest first
		isOld := source.Matches(i) && !goal.Matches(i)
		hasFinished := HasFinished(i.UnhealthyReason()) || HasFinished(i.Failure())
		if isOld && hasFinished && runLengthOf(i, i.UnhealthySince()) < servedLonger {
			return servedBriefly, true
		}
		isKnown = isKnown || isOld && hasFinished
		compared++
		if compared == maxCompared {
			break
		}
	}
	return servedLonger, isKnown
}

// RestartCount returns how many instances are launching in place of workers that have finished. Under a backlog some
// always are, so nothing waits for them.
func RestartCount(r fsm.Reader, g *autoscaling.Group) (count int32) {
	if len(g.Balancers) > 0 {
		return 0
	}
	for a := range r.RunningActivities(g.UID) {
		if a.Kind != autoscaling.Replace || a.Launching() == 0 {
			continue
		}
		if _, hasFinished := a.Cause.Find(note.MachineFinished("")); hasFinished {
			count += a.Launching()
		}
	}
	return count
}

// AwaitsRestart reports whether a worker has just finished, and its successor does not serve yet. Where hosts or the
// quota are full, the successor is launched only once the worker is gone.
func AwaitsRestart(r fsm.Reader, g *autoscaling.Group) bool {
	if len(g.Balancers) > 0 || g.Desired == 0 {
		return false
	}
	if RestartCount(r, g) > 0 {
		return true
	}
	var lastEnd autoscaling.Time
	for i := range r.FinalInstances(g.UID) { // the newest first
		if HasFinished(i.UnhealthyReason()) {
			lastEnd = i.EndTime
		}
		break
	}
	for i := range r.Instances(g.UID) {
		isSuccessor := lastEnd != 0 && IsFirstLaunch(i) && i.CreateTime.Sub(lastEnd) < ShortService
		isFinished := i.State.LeavingForGood() && HasFinished(i.UnhealthyReason())
		if isSuccessor || isFinished {
			return true
		}
	}
	return false
}
