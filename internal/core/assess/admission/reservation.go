package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A group keeps the places in which it has served, and other groups find their unused part taken. An exclusive group
// removes its instance before it launches the next, so it keeps its reservation from all launches. Any other group keeps
// its places from growth. A place is always capacity that the group has had, so reservations never
// exceed a host or a quota that has not shrunk.

// keptPlaces returns the places that the group keeps now.
func keptPlaces(g *autoscaling.Group) []autoscaling.Reservation {
	switch {
	case g.Reservation != nil && reserves(g):
		return []autoscaling.Reservation{*g.Reservation}
	case g.Served != nil && g.State == autoscaling.GroupActive:
		return g.Served.Places
	}
	return nil
}

// unusedPlaces returns, by host, the part of the group's places in which it has no instance now.
func unusedPlaces(r fsm.Reader, g *autoscaling.Group) (found map[hostKey]autoscaling.Resources) {
	for _, place := range keptPlaces(g) {
		unused := unusedPart(r, g, &place)
		if unused.Instances == 0 {
			continue
		}
		if found == nil {
			found = map[hostKey]autoscaling.Resources{}
		}
		found[hostKey{place.Provider, place.Host}] = unused
	}
	return found
}

// reserves reports whether the group may have a reservation.
func reserves(g *autoscaling.Group) bool {
	return g.Exclusive && g.Desired > 0 && g.State != autoscaling.GroupDeleting
}

// DueReservation returns the reservation that the group should have: its present one, if that is right.
func DueReservation(r fsm.Reader, g *autoscaling.Group) *autoscaling.Reservation {
	if !reserves(g) {
		return nil
	}
	if g.Reservation != nil && g.Refresh.Runs() { // a rollback needs the old size
		return g.Reservation
	}
	for i := range r.Instances(g.UID) {
		if !i.Served || i.HostLost {
			continue
		}
		used := autoscaling.Reservation{Provider: i.Provider, Host: i.Host, CPUMillis: i.CPUMillis, MemoryMiB: i.MemoryMiB}
		if g.Reservation != nil && *g.Reservation == used {
			break
		}
		return &used
	}
	return g.Reservation
}

// ReservationDue reports whether RecordReservation has something to write.
func ReservationDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	return DueReservation(r, g) != g.Reservation || assess.DueServed(r, g) != g.Served || DueMeasuring(r, g, now) != g.MeasuringSince
}

// UnusedReservation returns what an exclusive group has reserved on the host and does not use now.
func UnusedReservation(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) (unused autoscaling.Resources) {
	held := g.Reservation
	if held == nil || !reserves(g) || held.Provider != h.Provider || held.Host != h.ID {
		return unused
	}
	return unusedPart(r, g, held)
}

// unusedPart returns what the group's instances leave of its place. The jobs of an exclusive group use it, too.
func unusedPart(r fsm.Reader, g *autoscaling.Group, place *autoscaling.Reservation) autoscaling.Resources {
	_, own := r.HostUse(g.UID, place.Provider, place.Host)
	unused := place.Size().Plus(own, -1)
	if g.Exclusive {
		for j := range r.Jobs(g.UID) {
			if j.Provider == place.Provider && j.Host == place.Host {
				unused = unused.Plus(j.Taken(), -1)
			}
		}
	}
	return autoscaling.Resources{
		CPUMillis: max(0, unused.CPUMillis), MemoryMiB: max(0, unused.MemoryMiB), Instances: max(0, unused.Instances),
	}
}

// reservingGroups returns the groups besides g with a reservation, in a namespace or with "" in all.
func reservingGroups(r fsm.Reader, namespace string, g *autoscaling.Group) (others []*autoscaling.Group) {
	for other := range r.Groups(namespace) {
		if other.Reservation != nil && reserves(other) && other.UID != g.UID {
			others = append(others, other)
		}
	}
	return others
}

// reservingNeighbour returns the id of another group of g's namespace with an unused reservation on the host, or "".
func reservingNeighbour(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) string {
	for _, other := range reservingGroups(r, "", g) {
		if other.Namespace == g.Namespace && UnusedReservation(r, other, h) != (autoscaling.Resources{}) {
			return other.ID
		}
	}
	return ""
}

// UsedQuota returns how many instances count against the quota for a launch of the group. One with a reservation takes
// only its own.
func UsedQuota(r fsm.Reader, g *autoscaling.Group) int32 {
	used := r.ExistingInstances(g.Namespace)
	if g.Reservation != nil && reserves(g) {
		return used
	}
	for _, other := range reservingGroups(r, g.Namespace, g) {
		if r.Counts(other.UID).Existing == 0 {
			used++
		}
	}
	return used
}
