package admission

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// measurementWait is the longest that growth waits from Group.MeasuringSince on.
const measurementWait = 15 * time.Second

// FirstMeasurement returns the obstacle that delays a group's first growth until the memory use of an instance has been
// measured under load, or nil. An idle worker says nothing about the need of a busy one.
func FirstMeasurement(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	if !growsUnmeasured(r, g) || !isWorthWaiting(r, g, now) {
		return nil
	}
	o := &assess.Obstacle{Kind: assess.ByMeasurement, Why: note.AwaitsMeasurement()}
	if g.MeasuringSince == 0 {
		return o
	}
	o.Wake = g.MeasuringSince.Add(measurementWait)
	if now >= o.Wake {
		return nil
	}
	return o
}

// isWorthWaiting reports whether an unmeasured group waits. One whose launches fail may never be measured, and does not, unless
// its starts are starved: the guess of its need is only a lower bound. If not even the guess fits, the full hosts are the obstacle.
// An activity that waited then would replace each killed instance at once, without the delay of a crash loop.
func isWorthWaiting(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	if isStarved(g, assess.ConfigurationOf(r, g)) {
		return !IsOutOfRoom(r, g, now)
	}
	return g.LaunchFailures == 0
}

func isStarved(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	return v != nil && versions.StarvedNeed(g, v) > 0
}

// DueMeasuring returns what Group.MeasuringSince should be. A group that returns to its floor unmeasured waits again.
func DueMeasuring(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) autoscaling.Time {
	switch {
	case g.MeasuringSince != 0 && !g.GrowthMeasured && g.Desired <= max(g.Min, 1):
		return 0
	case g.MeasuringSince == 0 && growsUnmeasured(r, g) && hasMachineToMeasure(r, g):
		return now
	}
	return g.MeasuringSince
}

// growsUnmeasured reports whether the group wants to grow while its need for memory is unknown: it sets neither a
// reservation nor a limit, and has not been measured for its growth, although its provider can measure.
func growsUnmeasured(r fsm.Reader, g *autoscaling.Group) bool {
	if g.GrowthMeasured || g.MemoryReservationMiB > 0 {
		return false
	}
	v := assess.ConfigurationOf(r, g)
	return v != nil && v.Template.MemoryMiB == 0 && r.MeasuresMemory(v.Template.Provider) && assess.IsOnHosts(r, g) && assess.WantsToGrow(r, g)
}

// hasMachineToMeasure reports whether a machine of the group has started, apart from those whose start was starved.
func hasMachineToMeasure(r fsm.Reader, g *autoscaling.Group) bool {
	for i := range r.Instances(g.UID) {
		if i.MemoryKills().Count > 0 && isStarved(g, r.ConfigurationVersion(i.Configuration, i.Version)) {
			continue
		}
		if i.MachineRunning || i.Served {
			return true
		}
	}
	return false
}
