package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// WhyLeavesFirst returns why no replacement can be launched beside the instance; "": one can.
func WhyLeavesFirst(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) note.Note {
	_, most := g.HealthyPercents()
	switch v, hold := ConfigurationOf(r, g), DescribeLaunchHold(g); {
	case most <= 100:
		return note.NoSurge()
	case hold != "":
		return hold
	case v != nil && Lightest(v) > min(i.Capacity(), g.Surge()):
		return note.ReplacementTooBig(i.ID)
	case RoomInQuota(r, g) == 0:
		return DescribeInstanceQuota(r, g)
	}
	return DescribeLackOfRoom(r, g, ConfigurationOf(r, g), now)
}

// NoteLeaveFirst notes why instances do not wait for their replacements although min_healthy_percent is 100. a is the
// caller's own copy.
func NoteLeaveFirst(g *autoscaling.Group, a *autoscaling.Activity, why note.Note) {
	if least, _ := g.Maintenance.Percents(); least >= 100 && why != "" {
		AddNote(a, note.LeaveFirst(why))
	}
}

// AwaitsRoom reports whether a group that launches first must not remove an instance to make room on hosts or in the
// quota, because a replacement that is starting takes that room, or an instance that is leaving, such as a replacement
// that has failed.
func AwaitsRoom(r fsm.Reader, g *autoscaling.Group) bool {
	return g.Maintenance.LaunchFirst() && (r.Counts(g.UID).Replacing > 0 || FreesRoom(r, g))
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

// KeepsHealthy is AwaitsRoom for healthy instances. They also stay while failed launches close a zone or a host, which may
// have room.
func KeepsHealthy(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	if !g.Maintenance.LaunchFirst() {
		return false
	}
	for h := range r.Hosts(ProviderOf(r, g)) {
		if g.LaunchFailures > 0 && now < h.RetryTime {
			return true
		}
	}
	return NextBackoffEnd(g, now) != 0 || AwaitsRoom(r, g)
}
