package admission

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// secondPlace is the room that growth leaves on one host of a provider, so that a group of one instance behind a pool
// can launch its new instance before the old one leaves. All such groups share it, and it is stored nowhere.
type secondPlace struct {
	provider, host string
	size           placement.Size
	site           *autoscaling.Group // the largest of the groups
}

// site is a group that needs a second place.
type site struct {
	group   *autoscaling.Group
	version *autoscaling.ConfigurationVersion
	size    placement.Size
}

// secondPlaceOn returns the second place of the host's provider if it is on that host, and otherwise the zero value.
func (m *Room) secondPlaceOn(h *autoscaling.Host) secondPlace {
	if !hasLimits(h) {
		return secondPlace{}
	}
	if m.secondPlace == nil || m.secondPlace.provider != h.Provider {
		m.secondPlace = m.findSecondPlace(h.Provider)
	}
	if m.secondPlace.host != h.ID {
		return secondPlace{}
	}
	return *m.secondPlace
}

// findSecondPlace returns a place for the largest site that has one, and for each smaller one that can share it. It is
// on the cheapest host, and among those on the fullest, so that it takes a gap which growth could not use. A vacant
// rented host has none: it would refuse the growth that it was rented for, be given back, and be rented again.
func (m *Room) findSecondPlace(provider string) *secondPlace {
	place := &secondPlace{provider: provider}
	sites := m.sitesOf(provider)
	if len(sites) == 0 {
		return place
	}
	var hosts []*autoscaling.Host
	taken := map[string]placement.Host{}
	for h := range m.r.Hosts(provider) {
		isVacant := h.IsBought() && m.r.StayingOnHost(h.Provider, h.ID) == 0
		if h.IsOpen() && !isVacant {
			taken[h.ID] = m.host(h)
			hosts = append(hosts, h)
		}
	}
	for _, s := range sites {
		size := larger(place.size, s.size)
		demand := placement.Demand{Size: size.Limits, NeedMiB: size.NeedMiB, Beside: placement.BesideNeeds}
		pin := DecideVolumes(m.r, s.group, s.version)
		fitting := slices.DeleteFunc(slices.Clone(hosts), func(h *autoscaling.Host) bool {
			return !demand.Admits(new(taken[h.ID])) || !pin.Allows(h) || !s.mayDeployOn(m.r, h)
		})
		if len(fitting) > 0 {
			hosts = fitting
			place.size = size
			place.site = cmp.Or(place.site, s.group)
		}
	}
	if place.site == nil {
		return place
	}
	place.host = slices.MinFunc(hosts, func(a, b *autoscaling.Host) int {
		return cmp.Or(cmp.Compare(assess.TierOf(a), assess.TierOf(b)), compareSizes(freeOn(taken[a.ID]), freeOn(taken[b.ID])))
	}).ID
	return place
}

// sitesOf returns the other groups that need a second place of the provider, the largest first.
func (m *Room) sitesOf(provider string) (sites []site) {
	for g := range m.r.Groups("") {
		if g.UID == m.g.UID || !deploysBesideItself(m.r, g) {
			continue
		}
		if v := assess.ConfigurationOf(m.r, g); v != nil && v.Template.Provider == provider {
			sites = append(sites, site{group: g, version: v, size: sizeOf(m.r, g, v)})
		}
	}
	slices.SortStableFunc(sites, func(a, b site) int { return compareSizes(b.size, a.size) })
	return sites
}

// deploysBesideItself reports whether the group has served with one instance behind a pool, and may have a second.
func deploysBesideItself(r fsm.Reader, g *autoscaling.Group) bool {
	if g.Desired != 1 || len(g.Balancers) == 0 || g.State != autoscaling.GroupActive {
		return false
	}
	return !g.Exclusive && HasSurge(g) && assess.ServedCapacity(r, g) > 0
}

func (s *site) mayDeployOn(r fsm.Reader, h *autoscaling.Host) bool {
	if _, own := r.HostUse(s.group.UID, h.Provider, h.ID); s.group.OnePerHost && own.Instances > 0 {
		return false
	}
	return Reaches(r, s.group, s.version, h)
}

// larger returns a place that holds an instance of either size.
func larger(a, b placement.Size) placement.Size {
	limits := autoscaling.Resources{
		CPUMillis: max(a.Limits.CPUMillis, b.Limits.CPUMillis), MemoryMiB: max(a.Limits.MemoryMiB, b.Limits.MemoryMiB), Instances: 1,
	}
	return placement.Size{Limits: limits, NeedMiB: max(memoryOf(a), memoryOf(b)) - limits.MemoryMiB}
}

func memoryOf(s placement.Size) int64 { return s.Limits.MemoryMiB + s.NeedMiB }

func freeOn(h placement.Host) placement.Size {
	return placement.Size{Limits: h.Capacity.Plus(h.Load.Total(h.Taken, placement.BesideNeeds), -1)}
}

func compareSizes(a, b placement.Size) int {
	return cmp.Or(cmp.Compare(memoryOf(a), memoryOf(b)), cmp.Compare(a.Limits.CPUMillis, b.Limits.CPUMillis),
		cmp.Compare(a.Limits.Instances, b.Limits.Instances))
}

// HasSurge reports whether the group may run above its desired capacity while it replaces instances.
func HasSurge(g *autoscaling.Group) bool {
	_, most := g.HealthyPercents()
	return most > 100
}
