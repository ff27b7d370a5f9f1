package replace

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// `asctl instance remove` names instances (its victims), and by default keeps the desired capacity. In a group that launches
// replacements first, that must not cost capacity that serves: a victim leaves at once only if it is dispensable, and otherwise
// waits for its replacement. The surge, by which the group may exceed its size, bounds how many replacements start at a time.
// The request is refused if it could begin with none of its victims.

// ObstacleToReplace returns why a request to replace the instances is refused; "": it can begin.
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
		return note.SurgeInUse() // unlike the obstacle's own note, this one tells the user what to do
	}
	return v.Obstacle.Why
}

// IsDispensable reports whether the instance can leave without a loss of capacity that serves: it does not serve, it is
// itself the replacement of an instance that is still there, its own replacement serves, or the group has enough without it.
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
