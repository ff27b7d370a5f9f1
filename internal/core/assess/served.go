package assess

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// DueServed returns what Group.Served should be: the present record, if that is right. It follows only instances on hosts.
func DueServed(r fsm.Reader, g *autoscaling.Group) *autoscaling.Served {
	if g.HostGroup != nil || !IsOnHosts(r, g) {
		return g.Served
	}
	was := cmp.Or(g.Served, &autoscaling.Served{})
	due := autoscaling.Served{Capacity: ServedCapacity(r, g), Places: duePlaces(r, g, was.Places)}
	if due.Capacity == was.Capacity && slices.Equal(due.Places, was.Places) {
		return g.Served
	}
	return &due
}

// ServedCapacity returns the most that the group has had in service since desired last fell. A group without that record may
// have had all of it.
func ServedCapacity(r fsm.Reader, g *autoscaling.Group) int32 {
	if g.Served == nil {
		return g.Desired
	}
	serving := min(r.Counts(g.UID).Serving, RecordedCapacity(r, g.UID)) // a canary and its instance count once
	return min(g.Desired, max(g.Served.Capacity, serving))
}

// IsOnHosts reports whether the group has an instance on any host.
func IsOnHosts(r fsm.Reader, g *autoscaling.Group) bool {
	for range r.HostsOfGroup(g.UID) {
		return true
	}
	return false
}

// duePlaces returns places for the instances in service: all behind a pool, and otherwise those of the floor. While fewer
// serve than have a place, the places stay. A warm instance has none: its room would stay kept from the launch that it gives way to.
func duePlaces(r fsm.Reader, g *autoscaling.Group, were []autoscaling.Reservation) (places []autoscaling.Reservation) {
	kept := int64(0)
	for _, p := range were {
		kept += p.Size().Instances
	}
	most := int64(InstancesFor(r, g, Floor(g)))
	if HasPool(g) {
		most = int64(InstancesFor(r, g, g.Desired))
	}
	left := min(most, int64(r.Counts(g.UID).ByState[autoscaling.InService]))
	if left < kept && kept <= most {
		return were
	}
	warm := warmByHost(r, g)
	for h := range r.HostsOfGroup(g.UID) {
		if left == 0 {
			break
		}
		_, own := r.HostUse(g.UID, h.Provider, h.ID)
		own = own.Plus(warm[h], -1)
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

// warmByHost returns what the group's warm instances take of each host.
func warmByHost(r fsm.Reader, g *autoscaling.Group) map[*autoscaling.Host]autoscaling.Resources {
	taken := map[*autoscaling.Host]autoscaling.Resources{}
	for i := range r.WarmInstances(g.UID) {
		h := r.Host(i.Provider, i.Host)
		taken[h] = taken[h].Plus(i.Taken(), 1)
	}
	return taken
}
