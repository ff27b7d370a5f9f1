package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// WhyForcedOutFirst returns why no replacement can be launched beside an instance that leaves without a verdict,
// because its drain is forced; or nil.
func WhyForcedOutFirst(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) *Obstacle {
	p := Replacer{r: r, g: g, now: now, halt: ObstacleOf(r, g, now, ^(ByPause | ByLaunchSuspension))}
	return cmp.Or(p.whyNeverBeside(&causeRules[disruption.Drain], i), ReplacementStart(r, g, now, disruption.Drain).LackOfRoom())
}

// NoteLeaveFirst notes why instances do not wait for their replacements although min_healthy_percent is 100. a is the
// caller's own copy.
func NoteLeaveFirst(g *autoscaling.Group, a *autoscaling.Activity, why note.Note) {
	if least, _ := g.Maintenance.Percents(); least >= 100 && why != "" && why != hasNoTraffic.Why {
		AddNote(a, note.LeaveFirst(why))
	}
}

// FreesRoom reports whether an instance of the group is leaving, and will free its room on its host and in the quota.
func FreesRoom(r fsm.Reader, g *autoscaling.Group) bool {
	if by := r.Counts(g.UID).ByState; by[autoscaling.Terminating]+by[autoscaling.TerminatingWait]+by[autoscaling.TerminatingProceed] == 0 {
		return false
	}
	for i := range r.Instances(g.UID) {
		if i.State.LeavingForGood() && !i.HostLost {
			return true
		}
	}
	return false
}
