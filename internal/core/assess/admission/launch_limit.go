package admission

import (
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A launch counts for max_launches_per_hour in the log entry that lets its machine exist, so the bound holds through any
// change of leader. A group also records no more instances than may begin, or they would time out while they wait.

// Bills reports whether the provider is known to charge for its machines.
func Bills(r fsm.Reader, provider string) bool {
	c := r.Catalog(provider)
	return c.BillingPeriod > 0 || slices.ContainsFunc(c.Types, func(t autoscaling.MachineType) bool { return t.HourlyPrice > 0 })
}

// LacksLaunchLimit reports whether a single-use group could rent machines of a version, which may be nil, without a bound.
func LacksLaunchLimit(r fsm.Reader, g *autoscaling.GroupSpec, v *autoscaling.ConfigurationVersion) bool {
	return g.SingleUse && g.MaxLaunchesPerHour == 0 && v != nil && Bills(r, v.Template.Provider)
}

// LaunchesLeft returns how many launches max_launches_per_hour lets begin now.
func LaunchesLeft(g *autoscaling.Group, now autoscaling.Time) int32 {
	if g.MaxLaunchesPerHour == 0 {
		return math.MaxInt32
	}
	return max(0, g.MaxLaunchesPerHour-g.LaunchLog.Count(now))
}

// LaunchBudget returns how many more instances the group may record now, and why no more.
func LaunchBudget(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (int32, note.Note) {
	if o := futileBackoff(r, g, now); o != nil {
		return 0, o.Why
	}
	if g.MaxLaunchesPerHour == 0 {
		return math.MaxInt32, ""
	}
	return max(0, LaunchesLeft(g, now)-countInitial(r, g)), note.LaunchLimitReached(g.MaxLaunchesPerHour)
}

func countInitial(r fsm.Reader, g *autoscaling.Group) int32 {
	return r.Counts(g.UID).ByState[autoscaling.Initial]
}

func launchLimit(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	limit := g.MaxLaunchesPerHour
	if limit == 0 || LaunchesLeft(g, now) > countInitial(r, g) {
		return nil
	}
	until := g.LaunchLog.FallsBelow(max(1, limit-countInitial(r, g)))
	if until <= now { // instances that have yet to begin take all of it
		return &assess.Obstacle{Kind: assess.ByLaunchLimit, Why: note.LaunchLimitReached(limit), Wake: now.Add(assess.RoomInterval)}
	}
	return &assess.Obstacle{Kind: assess.ByLaunchLimit, Why: note.LaunchLimitReached(limit, until), Wake: until}
}
