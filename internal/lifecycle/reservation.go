package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// An exclusive group removes its instance before it launches the next. It reserves what its instance takes while that
// serves, and other groups find the unused part taken. A reservation is always of capacity that the group has had, so
// reservations never exceed a host or a quota that has not shrunk.

// reserves reports whether the group may have a reservation.
func reserves(g *autoscaling.Group) bool {
	return g.Exclusive && g.Desired > 0 && g.State != autoscaling.GroupDeleting
}

// dueReservation returns the reservation that the group should have: its present one, if that is right.
func dueReservation(r fsm.Reader, g *autoscaling.Group) *autoscaling.Reservation {
	if !reserves(g) || !r.HasLevel(6) {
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
func ReservationDue(r fsm.Reader, g *autoscaling.Group) bool {
	return dueReservation(r, g) != g.Reservation
}

// RecordReservation lets the group's reservation follow its instance and its desired capacity.
func RecordReservation(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		was := g.Reservation
		g.Reservation = dueReservation(tx.Reader, g)
		return g.Reservation != was
	})
}

// UnusedReservation returns what the group has reserved on the host and does not use now.
func UnusedReservation(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) (unused autoscaling.Resources) {
	held := g.Reservation
	if held == nil || !reserves(g) || held.Provider != h.Provider || held.Host != h.ID {
		return unused
	}
	unused = autoscaling.Resources{CPUMillis: int64(held.CPUMillis), MemoryMiB: int64(held.MemoryMiB), Instances: 1}
	for i := range r.InstancesAndJobs(g.UID) {
		if i.Provider == h.Provider && i.Host == h.ID {
			unused = unused.Plus(i.Taken(), -1)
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

// hostUse tells one group what is taken of hosts. It looks for reservations once, and only if a host has limits.
type hostUse struct {
	r        fsm.Reader
	g        *autoscaling.Group
	others   []*autoscaling.Group
	isListed bool
}

func hostUseFor(r fsm.Reader, g *autoscaling.Group) *hostUse { return &hostUse{r: r, g: g} }

// of returns what is in use on the host or reserved for other groups, and what the group's own instances take.
func (u *hostUse) of(h *autoscaling.Host) (all, own autoscaling.Resources) {
	used, own := u.r.HostUse(u.g.UID, h.Provider, h.ID)
	if !u.isListed && h.Allocatable() != (autoscaling.Resources{}) {
		u.others = reservingGroups(u.r, "", u.g)
		u.isListed = true
	}
	all = used
	for _, other := range u.others {
		all = all.Plus(UnusedReservation(u.r, other, h), 1)
	}
	reserved := UnusedReservation(u.r, u.g, h)
	hasShrunk := !h.Allocatable().Hold(all.Plus(reserved, 1))
	if hasShrunk && reserved.Instances > 0 { // or two groups would wait for each other
		return used, own
	}
	return all, own
}

// usedQuota returns how many instances count against the quota for a launch of the group. One with a reservation takes
// only its own.
func usedQuota(r fsm.Reader, g *autoscaling.Group) int32 {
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
