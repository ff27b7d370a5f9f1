package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
)

// resumeWarmed takes instances out of the warm pool until they add up to n of capacity, and returns how much they do.
// They have their hosts and their part of the quota, and no backoff holds them: their machines exist.
func (l *launcher) resumeWarmed(n int32) (resumed int32) {
	if l.activity.Kind == autoscaling.Refresh {
		return 0
	}
	parked := admission.Resumable(l.tx.Reader, l.group, l.tx.Now())
	for resumed < n && len(parked) > 0 { // each round takes one of parked
		at := l.pickParked(parked)
		if i := parked[at]; i.Capacity() <= l.room {
			l.resume(*i)
			resumed += i.Capacity()
		}
		parked = slices.Delete(parked, at, at+1)
	}
	return resumed
}

// pickParked returns the index of the first instance in the zone that the group's policy prefers among theirs.
func (l *launcher) pickParked(parked []*autoscaling.Instance) int {
	firstIn := func(zone string) int {
		return slices.IndexFunc(parked, func(i *autoscaling.Instance) bool { return i.Zone == zone })
	}
	var zones []string
	for _, z := range assess.WithZones(l.tx.Reader, l.group).Zones {
		if firstIn(z.Name) >= 0 {
			zones = append(zones, z.Name)
		}
	}
	return firstIn(placement.PickZone(l.group.ZonePolicy, zones, l.placements.Crowd))
}

// resume makes a WARMED instance a launch of the activity, which has not served and has the attachments of a new one.
func (l *launcher) resume(c autoscaling.Instance) {
	c.Warm, c.Served, c.Activity, c.Protected = false, false, l.activity.ID, l.group.NewInstancesProtected
	c.Balancers, c.AccessLists = l.balancers, l.accessLists
	c.Health, c.Trouble = autoscaling.HealthInitializing, nil
	// A frozen program goes on where it passed the group's probe, and need not wait for the next one.
	if c.ParkMode == autoscaling.ParkStopped || !assess.Probes(l.group.For(&c)) {
		c.ProbeChecked, c.ProbeHealthy = false, false
	}
	if assess.RentalTime(&c) >= l.group.WarmRemovals.Time { // it ends the row
		l.group.WarmRemovals = autoscaling.Waves{}
	}
	l.room -= c.Capacity()
	l.placements.Crowd[c.Zone] += c.Capacity()
	l.activity.Launches++
	if len(l.activity.Resumed) < autoscaling.MaxVictims {
		l.activity.Resumed = append(slices.Clip(l.activity.Resumed), c.ID)
	}
	EnterStateUncounted(l.tx, l.group, &c, autoscaling.Pending, note.WarmTaken())
}

// ReaddressResumed records the addresses of a resumed machine. If they have changed, the access lists are written again
// before the instance goes on. c is the caller's own copy.
func ReaddressResumed(c *autoscaling.Instance, addresses []string) {
	if !slices.Equal(c.Addresses, addresses) {
		c.Addresses = addresses
		setLists(c, autoscaling.AttachmentAdding, autoscaling.AttachmentActive)
	}
}
