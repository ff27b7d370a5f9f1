package admission

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// WorkloadOf returns what instances of the version need of a host.
func WorkloadOf(r fsm.Reader, hosts *autoscaling.HostGroup, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *hostplan.Workload {
	w := hostplan.NewWorkload(g.Namespace+"/"+g.ID, &g.GroupSpec, v)
	w.Mismatches = g.MismatchesOf(v)
	w.NeedMiB = needOf(r, g, v)
	w.HasGrown = g.Desired > max(g.Min, 1)
	w.WhyFixed = whyNotOnHostsOf(r, hosts, g, v)
	w.FixedOnly = w.WhyFixed != ""
	if !g.NamesNoZone() {
		for _, z := range g.Zones {
			w.Zones = append(w.Zones, z.Name)
		}
	}
	return w
}

// whyFixedOnly returns why instances of the version run on no rented host; "": they may, or none is rented.
func whyFixedOnly(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) note.Note {
	hosts := r.HostGroup(v.Template.Provider)
	if hosts == nil {
		return ""
	}
	return whyNotOnHostsOf(r, hosts.HostGroup, g, v)
}

func whyNotOnHostsOf(r fsm.Reader, hosts *autoscaling.HostGroup, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) note.Note {
	switch {
	case !hosts.Serves(g.Namespace):
		return note.NamespaceMayNotRent(g.Namespace)
	case len(v.WritableVolumes())+len(g.SharedVolumes) > 0:
		return note.NeedsFixedHost()
	}
	return whyKeptOffRented(r, g, v)
}

// ShapeOf returns the shape of a host.
func ShapeOf(h *autoscaling.Host) hostplan.Shape {
	return hostplan.Shape{
		Zone: h.Zone, Labels: cmp.Or(h.Settings, &autoscaling.HostSettings{}).Labels, Capacity: h.Allocatable(),
		Site: h.Site(),
	}
}

// hostOfType returns the host that a machine of the host group would be. Its size is from the catalog, or else from the
// version.
func hostOfType(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, zone, instanceType string) *autoscaling.Host {
	t := r.Catalog(v.Template.Provider).Type(instanceType, zone)
	h := g.HostGroup.NewHost(cmp.Or(t.CPUMillis, v.Template.CPUMillis), cmp.Or(t.MemoryMiB, v.Template.MemoryMiB))
	h.Zone, h.Bought.Group = zone, g.UID
	h.Architecture = t.Architecture
	for _, e := range g.SmallEngines {
		if e.Digest == v.Digest && e.InstanceType == instanceType {
			h.Capacity.MemoryMiB = min(h.Capacity.MemoryMiB, e.MemoryMiB)
		}
	}
	return h
}

// FutureHost returns the host that an instance of a host group becomes when it joins.
func FutureHost(r fsm.Reader, i *autoscaling.Instance) *autoscaling.Host {
	h := hostOfType(r, r.Group(i.Group), r.ConfigurationVersion(i.Configuration, i.Version), i.Zone, i.InstanceType)
	h.ID = string(i.ID)
	return h
}

// HasKnownSize reports whether a bought host has a limit for both CPU and memory.
func HasKnownSize(h *autoscaling.Host) bool {
	return h.Capacity.CPUMillis > 0 && h.Capacity.MemoryMiB > 0
}

// Market is what a host group can buy now.
type Market struct {
	Offers   []hostplan.Offer
	Room     int32            // hosts
	Obstacle note.Note        // why there is no room
	All      []hostplan.Offer // also those in a backoff
}

// maxDegradedHosts is the number of hosts with failing launches from which their image is the likely cause.
const maxDegradedHosts = 2

// MarketOf returns the market of a host group.
func MarketOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (m Market) {
	v, problem := assess.ResolveConfiguration(r, g)
	if problem != nil {
		return Market{Obstacle: problem.Note}
	}
	ground := NextStart(r, g, now).Hosts() // virtual machines have hosts, too
	var demoted []hostplan.Offer
	for _, z := range ZonesFor(r, g, v) {
		for _, t := range assess.TypesOf(v) {
			h := hostOfType(r, g, v, z.Name, t.Type)
			if !HasKnownSize(h) || assess.IsRetired(r, v, z.Name, t.Type) {
				continue
			}
			offer := hostplan.Offer{Shape: ShapeOf(h), Type: t.Type}
			offer.Site.Type = t.Type
			m.All = append(m.All, offer)
			if !ground.HaveRoom(z.Name) || placement.BackoffHolds(g.Backoffs, v.Template.Provider, z.Name, t.Type, now) {
				continue
			}
			if assess.IsDemoted(g, z.Name, t.Type, now) {
				demoted = append(demoted, offer)
			} else {
				m.Offers = append(m.Offers, offer)
			}
		}
	}
	undemoted := m.Offers
	for _, offer := range demoted {
		canReplace := func(other hostplan.Offer) bool {
			isAsLarge := other.Capacity.CPUMillis >= offer.Capacity.CPUMillis && other.Capacity.MemoryMiB >= offer.Capacity.MemoryMiB
			return isAsLarge && other.Zone == offer.Zone // an instance may need that zone
		}
		if !slices.ContainsFunc(undemoted, canReplace) {
			m.Offers = append(m.Offers, offer)
		}
	}
	if len(m.All) == 0 {
		return Market{Obstacle: note.HostSizeUnknown()}
	}
	m.Room, m.Obstacle = roomForHosts(r, g, now)
	return m
}

// ReservesAll reports whether host_group.reserved leaves no capacity on any of the group's types.
func ReservesAll(r fsm.Reader, g *autoscaling.Group) bool { return MarketOf(r, g, 0).reservesAll() }

func (m Market) reservesAll() bool {
	return len(m.All) > 0 && !slices.ContainsFunc(m.All, hostplan.Offer.HasCapacity)
}

// roomForHosts returns how many hosts the group may buy, or why none. After a failed launch it buys one at a time: each
// attempt may cost a billing period.
func roomForHosts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (int32, note.Note) {
	counts, belowMax := r.Counts(g.UID), g.Max-assess.StandingCapacity(r, g.UID)
	bound, _ := counts.Usage.Room(&g.GroupSpec)
	degraded, limit := len(FailingHosts(r, g, now)), assess.RentalLimitOf(r, g, now)
	isOneAtATime := g.LaunchFailures > 0 || limit != nil
	switch o := ObstacleOf(r, g, now, ^(assess.Halts | assess.ByProvider)); {
	case o != nil:
		return 0, o.Why
	case belowMax <= 0:
		return 0, note.HostsAtMax(g.Max)
	case bound <= 0:
		return 0, note.WaitsForRemovals()
	case degraded >= maxDegradedHosts:
		return 0, note.BoughtHostsFail(degraded)
	case limit.Holds(now):
		return 0, limit.Why
	case isOneAtATime && assess.LaunchingCount(counts) > 0:
		return 0, note.HeldAfterFailures(g.LastLaunchError)
	case isOneAtATime:
		return 1, ""
	}
	return min(belowMax, bound, assess.Portion), ""
}

// hostProspect returns the host group of the version's provider, if any, and why it will provide no room for an
// instance; "": it will.
func (s Start) hostProspect() (*autoscaling.Group, note.Note) {
	r, now := s.r, s.now
	hosts := r.HostGroup(s.v.Template.Provider)
	if hosts == nil {
		return nil, ""
	}
	w, m := WorkloadOf(r, hosts.HostGroup, s.g, s.v), MarketOf(r, hosts, now)
	if s.anyway <= asLastResort {
		w = w.WithNeed()
	} else {
		w = w.WithNeedWithin(m.All)
	}
	switch never := w.Obstacle(m.All); {
	case never == note.FitsNoHostType() && m.reservesAll():
		return hosts, note.ReservedLeavesNone()
	case never != "" && len(m.All) > 0:
		return hosts, never
	case isRoomComing(r, hosts, w):
		return hosts, ""
	case m.Obstacle == "" && w.Obstacle(m.Offers) != "":
		return hosts, cmp.Or(LackOfHosts(r, hosts, now).Note(), note.HeldAfterFailures(hosts.LastLaunchError))
	}
	return hosts, m.Obstacle
}

// rents reports whether a host group will provide room for the launch.
func (s Start) rents() bool {
	hosts, obstacle := s.hostProspect()
	return hosts != nil && obstacle == "" && (s.job == nil || !IsForOwnHosts(s.r, s.job))
}

// isRoomComing reports whether a suitable host is launching, or is being emptied, which demand cancels.
func isRoomComing(r fsm.Reader, hosts *autoscaling.Group, w *hostplan.Workload) bool {
	for i := range r.Instances(hosts.UID) {
		h := assess.HostOf(r, i)
		isLaunching, isEmptying := h == nil && i.State.Launching(), h != nil && h.Bought.Emptying
		opensSoon := isLaunching || isEmptying
		if opensSoon && w.Suits(ShapeOf(cmp.Or(h, FutureHost(r, i)))) {
			return true
		}
	}
	return false
}

// AwaitsHost reports whether the job waits for the room that a host group provides.
func AwaitsHost(j *autoscaling.Instance) bool {
	return j.State == autoscaling.Initial && j.StatusReason.SameCode(note.HostIsComing(""))
}

// AwaitsFreedRoom reports whether the job waits for instances that are leaving. Their removals have deadlines.
func AwaitsFreedRoom(j *autoscaling.Instance) bool {
	return j.State == autoscaling.Initial && j.StatusReason.SameCode(note.RoomIsFreed(""))
}

// InstancesFor returns the most instances that the group launches for the capacity.
func InstancesFor(r fsm.Reader, g *autoscaling.Group, capacity int32) int32 {
	return assess.InstancesFor(r, g, capacity)
}

// FailsLately reports whether the host is broken, or launches that work elsewhere have just failed on it.
func FailsLately(h *autoscaling.Host, now autoscaling.Time) bool {
	return h.Rests(now.Add(-placement.BackoffMax))
}

// FailingHosts returns the staying hosts of a host group that fail lately.
func FailingHosts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (found []*autoscaling.Host) {
	if g.HostGroup == nil {
		return nil
	}
	for h := range r.Hosts(g.HostGroup.Provider) {
		if h.IsBought() && !h.Bought.Leaving && FailsLately(h, now) {
			found = append(found, h)
		}
	}
	return found
}

// HasOtherArchitecture reports whether the version may use or rent a host that is not known to have the architecture.
func HasOtherArchitecture(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, failed string) bool {
	pin := DecideVolumes(r, g, v)
	for h := range r.Hosts(v.Template.Provider) {
		if h.Architecture != failed && pin.Allows(h) && Reaches(r, g, v, h) {
			return true
		}
	}
	hosts := r.HostGroup(v.Template.Provider)
	if hosts == nil {
		return false
	}
	offers := slices.DeleteFunc(MarketOf(r, hosts, 0).All, func(o hostplan.Offer) bool {
		return o.Site.Architecture == failed
	})
	return WorkloadOf(r, hosts.HostGroup, g, v).Obstacle(offers) == ""
}
