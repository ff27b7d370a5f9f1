package versions

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Some workers exit with status 0 after their share of the work, and AS launches a successor. Such a worker has finished, and
// the launch is a restart. Both are routine, so they must neither fail a refresh nor keep the group from counting as steady. A
// broken version may exit with 0 too, but right after its start: that is a quick exit. A group behind a load balancer has no
// such workers. This file finds the restarts, and has the limits by which a refresh tells a finish from a quick exit.

const (
	// ShortService is how long an instance has to serve before its failure says nothing about launches.
	ShortService = time.Minute
	// BriefService is how long a program may need to load, only to exit.
	BriefService = 5 * time.Second
	// MaxQuickExits is the number of quick exits that fails a refresh. Each instance that has finished allows as many more.
	MaxQuickExits = 3
	// ProvingFinishes is how many finishes show that a version works. A single one may be a quick exit that was noticed late.
	ProvingFinishes = 3
	// MaxCompared bounds the ended instances that a quick exit is compared with.
	MaxCompared = 100
)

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
		if assess.HasFinished(i.UnhealthyReason()) {
			lastEnd = i.EndTime
		}
		break
	}
	for i := range r.Instances(g.UID) {
		isSuccessor := lastEnd != 0 && assess.IsFirstLaunch(i) && i.CreateTime.Sub(lastEnd) < ShortService
		isFinished := i.State.LeavingForGood() && assess.HasFinished(i.UnhealthyReason())
		if isSuccessor || isFinished {
			return true
		}
	}
	return false
}
