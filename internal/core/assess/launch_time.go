package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	// timedLaunches is how many launches the launch time is taken from.
	timedLaunches = 20
	// maxTimedReads bounds the live and the final instances that LaunchTime reads: launches may fail by the thousand.
	maxTimedReads = 200
)

// timedLaunch is a launch that reached IN_SERVICE.
type timedLaunch struct {
	start autoscaling.Time
	took  time.Duration
}

// isTimed reports whether the instance's launch tells how long the next one takes. One that began in an overload may have
// waited for busy hosts, for a rented one, or for a dependency.
func isTimed(r fsm.Reader, i *autoscaling.Instance) bool {
	a := r.Activity(i.Activity)
	beganInOverload := a != nil && a.Decision != nil && a.Decision.IsOverloaded
	return i.Origin != autoscaling.OriginAttached && !beganInOverload
}

// LaunchTime returns the 90th percentile of the time from INITIAL to IN_SERVICE of the group's last 20 launches, or
// DefaultLaunchTime if there was none.
func LaunchTime(r fsm.Reader, g *autoscaling.Group) time.Duration {
	newest := make([]timedLaunch, 0, timedLaunches+1) // newest first
	isComplete := func(before autoscaling.Time) bool {
		return len(newest) == timedLaunches && before <= newest[timedLaunches-1].start
	}
	add := func(i *autoscaling.Instance) {
		if served, ok := firstReady(i.Timeline); ok && isTimed(r, i) {
			at, _ := slices.BinarySearchFunc(newest, i.CreateTime, func(l timedLaunch, t autoscaling.Time) int {
				return cmp.Compare(t, l.start)
			})
			newest = slices.Insert(newest, at, timedLaunch{i.CreateTime, max(served.Sub(i.CreateTime), 0)})
			newest = newest[:min(len(newest), timedLaunches)]
		}
	}
	// Instances that are launching are the newest, and do not count towards the bound.
	reads := maxTimedReads + int(LaunchingCount(r.Counts(g.UID))+r.Counts(g.UID).Warming)
	for i := range r.NewestInstances(g.UID) {
		if reads--; reads < 0 || isComplete(i.CreateTime) {
			break
		}
		add(i)
	}
	reads = maxTimedReads
	for i := range r.FinalInstances(g.UID) { // newest end first; an instance ends after its creation
		if reads--; reads < 0 || isComplete(i.EndTime) {
			break
		}
		add(i)
	}
	if len(newest) == 0 {
		return autoscaling.DefaultLaunchTime
	}
	slices.SortFunc(newest, func(a, b timedLaunch) int { return cmp.Compare(a.took, b.took) })
	return newest[(9*len(newest)+9)/10-1].took
}
