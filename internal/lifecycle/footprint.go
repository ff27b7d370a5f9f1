package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// SetDesired changes desired on the caller's own copy of the group. The footprint falls with it, and does not rise.
func SetDesired(r fsm.Reader, g *autoscaling.Group, to int32) {
	if g.HostGroup == nil {
		f := *cmp.Or(g.Footprint, &autoscaling.Footprint{})
		f.Capacity = min(to, servedCapacity(r, g))
		if to == 0 {
			f.Places = nil
		}
		g.Footprint = &f
	}
	g.Desired = to
}

// dueFootprint returns the footprint that the group should have: its present one, if that is right. It follows only
// instances on hosts.
func dueFootprint(r fsm.Reader, g *autoscaling.Group) *autoscaling.Footprint {
	if g.HostGroup != nil || !isOnHosts(r, g) {
		return g.Footprint
	}
	was := cmp.Or(g.Footprint, &autoscaling.Footprint{})
	due := autoscaling.Footprint{Capacity: servedCapacity(r, g), Places: duePlaces(r, g, was.Places)}
	if silent := capacityOnSilentRentedHosts(r, g); silent > 0 { // what is launched in its place has to find room
		due.Capacity = min(due.Capacity, max(0, recordedCapacity(r, g.UID)-silent))
	}
	if due.Capacity == was.Capacity && slices.Equal(due.Places, was.Places) {
		return g.Footprint
	}
	return &due
}

func isOnHosts(r fsm.Reader, g *autoscaling.Group) bool {
	for range r.HostsOfGroup(g.UID) {
		return true
	}
	return false
}

// duePlaces returns places for the instances in service, up to min_size. While fewer serve than have a place, the
// places stay.
func duePlaces(r fsm.Reader, g *autoscaling.Group, were []autoscaling.Reservation) (places []autoscaling.Reservation) {
	kept := int64(0)
	for _, p := range were {
		kept += p.Size().Instances
	}
	most := int64(instancesFor(r, g, min(g.Min, g.Desired)))
	left := min(most, int64(r.Counts(g.UID).ByState[autoscaling.InService]))
	if left < kept && kept <= most {
		return were
	}
	for h := range r.HostsOfGroup(g.UID) {
		if left == 0 {
			break
		}
		_, own := r.HostUse(g.UID, h.Provider, h.ID)
		if own.Instances == 0 || !h.IsOpen() {
			continue
		}
		n := min(left, own.Instances)
		left -= n
		places = append(places, autoscaling.Reservation{
			Provider: h.Provider, Host: h.ID, Further: int32(n - 1),
			CPUMillis: int32(own.CPUMillis / own.Instances), MemoryMiB: int32(own.MemoryMiB / own.Instances),
		})
	}
	return places
}
