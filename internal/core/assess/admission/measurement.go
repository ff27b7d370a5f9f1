package admission

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// measurementWait is the longest that growth waits from Group.MeasuringSince on.
const measurementWait = 15 * time.Second

// FirstMeasurement returns the obstacle that delays a group's first growth until the memory use of an instance has been
// measured under load, or nil. An idle worker says nothing about the need of a busy one. A group whose launches fail may
// never be measured, and does not wait.
func FirstMeasurement(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	if g.LaunchFailures > 0 || !growsUnmeasured(r, g) {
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

// DueMeasuring returns what Group.MeasuringSince should be. A group that returns to its floor unmeasured waits again.
func DueMeasuring(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) autoscaling.Time {
	switch {
	case g.MeasuringSince != 0 && !g.GrowthMeasured && g.Desired <= max(g.Min, 1):
		return 0
	case g.MeasuringSince == 0 && growsUnmeasured(r, g) && hasRunningMachine(r, g):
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

func hasRunningMachine(r fsm.Reader, g *autoscaling.Group) bool {
	for i := range r.Instances(g.UID) {
		if i.MachineRunning || i.Served {
			return true
		}
	}
	return false
}
