package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// HostRoom is what is taken of a host. No launch exceeds the host with Limits, and no growth with the sum of all fields.
type HostRoom struct {
	// Limits are those of all live instances and jobs, and the unused reservations of exclusive groups.
	Limits autoscaling.Resources
	// NeedMiB is the sum of the needs of the live instances.
	NeedMiB int64
	// Kept is what restarting groups keep beyond Limits, with their needs.
	Kept autoscaling.Resources
	// SecondPlace is kept for a deploy. One host of a provider has it.
	SecondPlace autoscaling.Resources
}

// Claimed returns the needs and the kept room.
func (h HostRoom) Claimed() autoscaling.Resources {
	return h.Kept.Plus(autoscaling.Resources{MemoryMiB: h.NeedMiB}, 1)
}

// Room tells one group what is taken of hosts. The room that the group itself keeps is free for it. Room reads the
// other groups once, and only if a host has limits.
type Room struct {
	r fsm.Reader
	g *autoscaling.Group

	reserving   []*autoscaling.Group
	isListed    bool
	claims      map[hostKey]claim // nil until it is needed
	secondPlace *secondPlace      // of the last provider that was asked for
}

type hostKey struct{ provider, id string }

// claim is what groups need and keep of a host.
type claim struct {
	needMiB int64
	kept    autoscaling.Resources
	keeper  *autoscaling.Group // one of those that keep room
}

func (c claim) total() autoscaling.Resources {
	return HostRoom{NeedMiB: c.needMiB, Kept: c.kept}.Claimed()
}

// RoomFor returns the room for launches of the group. A host group gets the room that all its tenants leave.
func RoomFor(r fsm.Reader, g *autoscaling.Group) *Room { return &Room{r: r, g: g} }

// On returns what is taken of the host.
func (m *Room) On(h *autoscaling.Host) HostRoom {
	room := m.withoutSecondPlace(h)
	room.SecondPlace = m.secondPlaceOn(h).size
	return room
}

func (m *Room) withoutSecondPlace(h *autoscaling.Host) HostRoom {
	limits, _ := m.limits(h)
	c := m.claimOn(h)
	return HostRoom{Limits: limits, NeedMiB: c.needMiB, Kept: c.kept}
}

// limits returns HostRoom.Limits, and what the group's own instances take.
func (m *Room) limits(h *autoscaling.Host) (all, own autoscaling.Resources) {
	used, own := m.r.HostUse(m.g.UID, h.Provider, h.ID)
	if !m.isListed && hasLimits(h) {
		m.reserving = reservingGroups(m.r, "", m.g)
		m.isListed = true
	}
	all = used
	for _, other := range m.reserving {
		all = all.Plus(UnusedReservation(m.r, other, h), 1)
	}
	reserved := UnusedReservation(m.r, m.g, h)
	hasShrunk := !h.Allocatable().Hold(all.Plus(reserved, 1))
	if hasShrunk && reserved.Instances > 0 { // or two groups would wait for each other
		return used, own
	}
	return all, own
}

func hasLimits(h *autoscaling.Host) bool { return h.Allocatable() != (autoscaling.Resources{}) }

func (m *Room) claimOn(h *autoscaling.Host) claim {
	if m.claims == nil && hasLimits(h) {
		m.claims = map[hostKey]claim{}
		for g := range m.r.Groups("") {
			m.addClaims(g)
		}
	}
	return m.claims[hostKey{h.Provider, h.ID}]
}

// addClaims adds what the group needs and keeps. It reads no instance.
func (m *Room) addClaims(g *autoscaling.Group) {
	need := countedNeed(m.r, g)
	if need > 0 {
		for h := range m.r.HostsOfGroup(g.UID) {
			_, own := m.r.HostUse(g.UID, h.Provider, h.ID)
			key := hostKey{h.Provider, h.ID}
			c := m.claims[key]
			c.needMiB += need * own.Instances
			m.claims[key] = c
		}
	}
	if g.UID == m.g.UID {
		return
	}
	for _, place := range keptPlaces(g) {
		unused := unusedPart(m.r, g, &place)
		if unused.Instances == 0 {
			continue
		}
		key := hostKey{place.Provider, place.Host}
		c := m.claims[key]
		c.keeper = g
		c.kept.MemoryMiB += need * unused.Instances
		if g.Reservation == nil { // or the limits have it
			c.kept = c.kept.Plus(unused, 1)
		}
		m.claims[key] = c
	}
}

func needOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) int64 {
	need, _ := MemoryNeedOf(r, g, v)
	return int64(need)
}

// SizeWithNeed returns what an instance of the version counts with in both sums together.
func SizeWithNeed(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) autoscaling.Resources {
	size := placement.DemandOf(&g.GroupSpec, &v.Template).Size
	size.MemoryMiB += needOf(r, g, v)
	return size
}

// obstacleToGrowth returns why the host takes no growth of the version, whose limits fit.
func (m *Room) obstacleToGrowth(h *autoscaling.Host, v *autoscaling.ConfigurationVersion) note.Note {
	room, capacity := m.On(h), h.Allocatable()
	after := room.Limits.Plus(SizeWithNeed(m.r, m.g, v), 1)
	after.MemoryMiB += room.NeedMiB
	switch {
	case !capacity.Hold(after):
		return note.HostLacksMemory(h.ID, after.MemoryMiB-capacity.MemoryMiB)
	case !capacity.Hold(after.Plus(room.Kept, 1)):
		return note.HostKeptToRestart(h.ID, m.nameOf(m.claimOn(h).keeper))
	}
	return note.HostKeptToDeploy(h.ID, m.nameOf(m.secondPlaceOn(h).site))
}

// nameOf returns the id of another group, or "" if it is in another namespace.
func (m *Room) nameOf(other *autoscaling.Group) string {
	if other.Namespace != m.g.Namespace {
		return ""
	}
	return other.ID
}
