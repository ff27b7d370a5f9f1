package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Room tells one group what is taken of hosts. The places in which the group itself has served are free for it. Room reads
// the groups once, and only if a host has limits.
type Room struct {
	r   fsm.Reader
	g   *autoscaling.Group
	now autoscaling.Time

	reserving   []*autoscaling.Group
	isListed    bool
	loads       map[hostKey]*hostLoad
	isLoaded    bool
	needs       map[needKey]int64
	secondPlace *secondPlace // of the last provider that was asked for
}

type hostKey struct{ provider, id string }

type needKey struct {
	group   autoscaling.UID
	version *autoscaling.ConfigurationVersion
}

// hostLoad is the load of a host, without the second place.
type hostLoad struct {
	placement.Load
	memory *autoscaling.HostMemory
	keeper *autoscaling.Group // one of those that keep a place
}

// RoomFor returns the room for launches of the group. A host group gets the room that all groups on its hosts leave.
func RoomFor(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *Room {
	return &Room{r: r, g: g, now: now, loads: map[hostKey]*hostLoad{}, needs: map[needKey]int64{}}
}

// On returns what is taken of the host beyond the limits of its instances.
func (m *Room) On(h *autoscaling.Host) placement.Load {
	load := m.loadOn(h).Load
	load.SecondPlace = m.secondPlaceOn(h).size
	return load
}

// Without returns the load of the instance's host as if the instance had left.
func (m *Room) Without(load placement.Load, i *autoscaling.Instance) placement.Load {
	host := placement.Host{Load: load}
	m.shareOf(i).addTo(&host, -1)
	return host.Load
}

// MemoryLeftFor returns the MiB that the use of all other containers leaves the instance of its host.
func MemoryLeftFor(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance, now autoscaling.Time) int64 {
	room := RoomFor(r, r.Group(i.Group), now)
	host := room.host(h)
	room.shareOf(i).addTo(&host, -1)
	limits := int64(float64(host.Taken.MemoryMiB) / max(1, host.Load.Overcommit))
	return max(0, h.UsableMemoryMiB()-limits-host.Load.UseMiB)
}

// host returns the host without the second place.
func (m *Room) host(h *autoscaling.Host) placement.Host {
	all, own := m.limits(h)
	return placement.Host{ID: h.ID, Capacity: h.Allocatable(), Taken: all, Load: m.loadOn(h).Load, Own: own.Instances, Tier: assess.TierOf(h)}
}

// limitsOn is Room.limits for one host.
func limitsOn(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) (all, own autoscaling.Resources) {
	return (&Room{r: r, g: g}).limits(h)
}

// limits returns those of all live instances and jobs with the unused reservations of exclusive groups, and those of the
// group's own instances.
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

func (m *Room) loadOn(h *autoscaling.Host) *hostLoad {
	if !m.isLoaded && hasLimits(h) {
		m.isLoaded = true
		for g := range m.r.Groups("") {
			m.addInstances(g)
			m.addPlaces(g)
		}
	}
	return m.entry(h.Provider, h.ID)
}

// entry returns the load of a host so far. It begins with the containers that have no record.
func (m *Room) entry(provider, id string) *hostLoad {
	key := hostKey{provider, id}
	if load := m.loads[key]; load != nil {
		return load
	}
	load := &hostLoad{memory: m.r.HostMemory(provider, id)}
	if load.memory != nil {
		load.Load = load.With(int64(load.memory.OtherMiB))
	}
	if h := m.r.Host(provider, id); h != nil && h.UsableMemoryMiB() > 0 {
		load.Overcommit = float64(h.Allocatable().MemoryMiB) / float64(h.UsableMemoryMiB())
	}
	m.loads[key] = load
	return load
}

// addInstances reads no instance of a group that counts with its limits alone.
func (m *Room) addInstances(g *autoscaling.Group) {
	if g.MemoryNeed == nil && g.MemoryReservationMiB == 0 && !m.r.MeasuresMemory(assess.ProviderOf(m.r, g)) {
		return
	}
	for i := range m.r.InstancesAndJobs(g.UID) {
		share := m.shareOf(i)
		load := m.entry(i.Provider, i.Host)
		load.UseMiB += share.useMiB
		load.NeedMiB += share.needMiB
	}
}

// addPlaces adds what the group keeps.
func (m *Room) addPlaces(g *autoscaling.Group) {
	for place, size := range FreedRoom(m.r, g) {
		load := m.entry(place.Provider, place.Host)
		load.keeper = g
		load.Kept = load.Kept.Plus(size, 1)
	}
	if g.UID == m.g.UID {
		return
	}
	for key, unused := range unusedPlaces(m.r, g) {
		load := m.entry(key.provider, key.id)
		need := countedNeed(m.r, g) * unused.Instances
		if g.Reservation != nil { // it binds all launches, and the limits have it
			load.Load = load.With(need)
			continue
		}
		load.keeper = g
		load.Kept = load.Kept.Plus(placement.Size{Limits: unused, NeedMiB: need}, 1)
	}
}

// share is what an instance or a job takes of its host. useMiB and needMiB are its parts of placement.Load.
type share struct {
	limits          autoscaling.Resources
	useMiB, needMiB int64
	own             int64 // 1 for an instance of the room's group
}

func (m *Room) shareOf(i *autoscaling.Instance) share {
	s := share{limits: i.Taken()}
	if s.limits.Instances == 0 {
		return s
	}
	if i.Group == m.g.UID && !i.ID.IsJob() {
		s.own = 1
	}
	load := m.entry(i.Provider, i.Host)
	limit := int64(float64(i.MemoryMiB) / max(1, load.Overcommit))
	need := limit + m.needOf(i)
	use := load.memory.Of(i.ID).UseMiB(need, m.now)
	if i.Stopped && !assess.IsStaying(i) {
		use = 0
		need = limit
	}
	s.useMiB = use - limit
	s.needMiB = max(use, need) - limit
	return s
}

// needOf asks once for each group and version, since the answer may read the use of all the group's hosts.
func (m *Room) needOf(i *autoscaling.Instance) int64 {
	key := needKey{i.Group, m.r.ConfigurationVersion(i.Configuration, i.Version)}
	need, isKnown := m.needs[key]
	if !isKnown {
		need = needOf(m.r, m.r.Group(i.Group), key.version)
		m.needs[key] = need
	}
	return need
}

func (s share) addTo(h *placement.Host, times int64) {
	h.Taken = h.Taken.Plus(s.limits, times)
	h.Load.UseMiB += s.useMiB * times
	h.Load.NeedMiB += s.needMiB * times
	h.Own += s.own * times
}

func needOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) int64 {
	need, _ := MemoryNeedOf(r, g, v)
	return int64(need)
}

// sizeOf returns what a new instance of the version counts with.
func sizeOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) placement.Size {
	return placement.Size{Limits: placement.DemandOf(&g.GroupSpec, &v.Template).Size, NeedMiB: needOf(r, g, v)}
}

// HoldsCopy reports whether a further container like the group's instances fits beside the host's use. It counts with
// their highest use if that exceeds the version's need.
func (m *Room) HoldsCopy(h *autoscaling.Host, v *autoscaling.ConfigurationVersion) bool {
	size := sizeOf(m.r, m.g, v)
	for i := range m.r.Instances(m.g.UID) {
		size.NeedMiB = max(size.NeedMiB, m.shareOf(i).needMiB)
	}
	demand := placement.Demand{Size: size.Limits, NeedMiB: size.NeedMiB, Beside: placement.BesideUse}
	return demand.Admits(new(m.host(h)))
}
