package admission

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// DescribeLaunchHold returns why instances that the group has recorded do not begin to launch: the group is paused, or
// the process LAUNCH is suspended; "": they do.
func DescribeLaunchHold(g *autoscaling.Group) note.Note {
	return cmp.Or(pause(fsm.Reader{}, g, 0), LaunchSuspension(fsm.Reader{}, g, 0)).Note() // the group alone decides these
}

// backedOffUntil returns when the first placement of the group's configuration may be tried again, with the error
// of the last one; 0: one may be tried now.
func backedOffUntil(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (until autoscaling.Time, lastError note.Note) {
	if len(g.Backoffs) == 0 {
		return 0, ""
	}
	v := assess.ConfigurationOf(r, g)
	if v == nil || len(OpenPlacements(r, g, v, now).Zones) > 0 {
		return 0, ""
	}
	for _, z := range ZonesFor(r, g, v) {
		for _, t := range assess.TypesOf(v) {
			b := placement.FindBackoff(g.Backoffs, v.Template.Provider, z.Name, t.Type)
			until, lastError = autoscaling.Earliest(until, b.Until), b.Error
		}
	}
	return until, lastError
}

// NextBackoffEnd returns when the first back-off of the group that holds now ends;
// 0: none holds.
func NextBackoffEnd(g *autoscaling.Group, now autoscaling.Time) autoscaling.Time {
	next := autoscaling.Time(0)
	for _, b := range g.Backoffs {
		if b.Until > now {
			next = autoscaling.Earliest(next, b.Until)
		}
	}
	return next
}

// LightestOpen returns the least capacity that an instance of the version has in a
// placement that no back-off holds; 0: all are held.
func LightestOpen(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, now autoscaling.Time) int32 {
	least := int32(0)
	for _, types := range OpenPlacements(r, g, v, now).types {
		if w := assess.LightestOf(types); least == 0 || w < least {
			least = w
		}
	}
	return least
}

// DescribeHeldZone describes a zone in which all launches are held now; "" if there
// is none.
func DescribeHeldZone(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) note.Note {
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return ""
	}
	open := OpenPlacements(r, g, v, now).Zones
	for _, z := range ZonesFor(r, g, v) {
		if slices.Contains(open, z.Name) {
			continue
		}
		for _, reclaim := range g.Reclaims {
			if reclaim.Zone == z.Name && reclaim.Demotes(now) {
				return DescribeDemotion(reclaim)
			}
		}
		for _, b := range g.Backoffs {
			if b.Zone == z.Name {
				return note.ZoneHeld(z.Name, b.Until, b.Failures, b.Error)
			}
		}
	}
	return ""
}

// futileBackoff gives such a group the pauses of failed launches. A stored backoff would end with the next instance that
// enters service, as all of these do.
func futileBackoff(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	if !assess.TakesNoTasks(g) {
		return nil
	}
	failures := FailuresForPause(r, g, g.Uses().FutileWaves-assess.MaxFutileWaves+1)
	until := g.Uses().FutileTime.Add(placement.BackoffDelay(string(g.UID), failures))
	if now >= until {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByBackoff, Why: note.NextLaunch(until, note.NoTaskTaken()), Wake: until}
}
