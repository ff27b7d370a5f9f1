package versions

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A worker has finished when it exits with status 0 after its share of the work. Its successor's launch counts as a restart.

const (
	// ShortService is how long an instance has to serve before its failure says nothing about launches.
	ShortService = time.Minute
	// BriefService is how long a program may need to load, only to exit.
	BriefService = 5 * time.Second
	// MaxQuickExits is the number of quick exits that fails a refresh. Each instance that has finished allows as many more.
	MaxQuickExits = 3
	// ProvingFinishes show that a version works. A single one may be a quick exit that was noticed late.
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
