package replace

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// This file decides about requests to replace particular instances, which the caller names.

// ObstacleToReplace returns why ReplaceNamed could start with none of the instances; "": it can.
func ObstacleToReplace(r fsm.Reader, g *autoscaling.Group, instances []*autoscaling.Instance, now autoscaling.Time) (why note.Note) {
	for _, i := range instances {
		if IsDispensable(r, g, i) {
			return ""
		}
	}
	for _, i := range instances {
		other := ReplacementOf(r, i)
		if other == nil {
			return DescribeRefusal(NewReplacer(r, g, now, disruption.Request).Decide(i))
		}
		why = note.ReplacementStarts(i.ID, other.ID)
	}
	return why
}

// WaitingVictims returns the instances that a running REMOVE activity names and that have not started to leave.
func WaitingVictims(r fsm.Reader, a *autoscaling.Activity) (waiting []*autoscaling.Instance) {
	if a.Kind != autoscaling.Remove || int(a.Removals) >= len(a.Victims) {
		return nil
	}
	for _, v := range a.Victims {
		if i := r.Instance(a.Group, v.Instance); i != nil && assess.IsStaying(i) {
			waiting = append(waiting, i)
		}
	}
	return waiting
}

// DescribeRefusal returns why the replacement of a named instance does not start; "": it does.
func DescribeRefusal(v Verdict) note.Note {
	switch {
	case v.Order != Wait:
		return ""
	case v.Obstacle == surgeInUse, v.Obstacle.Is(assess.ByRemovals):
		return note.SurgeInUse() // it tells the caller what to do
	}
	return v.Obstacle.Why
}

// IsDispensable reports whether the instance can leave without a loss of capacity that serves: it does not serve, it is
// surplus, it is a canary or has one beside it.
func IsDispensable(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !assess.IsServing(i) || i.Replacing() && assess.BeingReplaced(r, g.UID)[i.Replaces] {
		return true
	}
	if other := ReplacementOf(r, i); other != nil {
		return assess.IsServing(other)
	}
	return assess.StandingCapacity(r, g.UID)-i.Capacity() >= g.Desired
}

// ReplacementOf returns the instance that is to take the place of i; nil: there is none.
func ReplacementOf(r fsm.Reader, i *autoscaling.Instance) *autoscaling.Instance {
	for other := range r.ReplacingInstances(i.Group) {
		if other.Replaces == i.ID {
			return other
		}
	}
	return nil
}
