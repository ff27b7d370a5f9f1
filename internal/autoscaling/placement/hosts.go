package placement

import (
	"cmp"
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// Host is a host as the launches of a group see it.
type Host struct {
	ID       string
	Capacity autoscaling.Resources
	Taken    autoscaling.Resources // by the instances of all groups
	Load     Load                  // beyond Taken
	Own      int64                 // instances of the group
	Most     int64                 // takes so many further instances at most; 0: as many as fit
	Tier     Tier

	share      float64               // the largest used share after the next placement
	staying    int64                 // instances after the next placement, without the replaced ones; 0 when packing
	replaced   autoscaling.Resources // the part of Taken that Replace has named
	missingMiB int64                 // for the fit that its tier lacks, after the next placement
	creditMiB  int64                 // the part of the load that Credit has named
}

// Demand is what the instances of a group ask of their hosts.
type Demand struct {
	Size       autoscaling.Resources // of one instance
	Pack       bool                  // see GroupSpec
	OnePerHost bool                  // see GroupSpec
	AnyZone    bool                  // the group names none
	NeedMiB    int64                 // of one instance, beyond Size
	Beside     Fit                   // what each has to fit beside; hosts with room for more come first
}

// DemandOf returns what instances of the group ask for that are made from the template.
func DemandOf(g *autoscaling.GroupSpec, t *autoscaling.Template) Demand {
	size := autoscaling.Resources{CPUMillis: int64(t.CPUMillis), MemoryMiB: int64(t.MemoryMiB), Instances: 1}
	return Demand{Size: size, Pack: g.Pack, OnePerHost: g.OnePerHost, AnyZone: g.NamesNoZone()}
}

// Hosts are the hosts with room for instances that are all of one size. Nil stands for a
// provider without hosts, which has room everywhere.
type Hosts struct {
	// Failures are the launches of the group that failed in a row. As many hosts are passed over, in turn, so
	// that a broken one does not get every attempt.
	Failures int
	// HostMayBeBroken reports that the last of them has started no program.
	HostMayBeBroken bool

	demand Demand
	byZone map[string][]Host // each with room for one more; "": in every zone
	next   map[string]*Host  // by zone, the results of peek that still hold

	hasTiers bool
}

// NewHosts returns no hosts.
func NewHosts(d Demand) *Hosts {
	return &Hosts{demand: d, byZone: map[string][]Host{}, next: map[string]*Host{}}
}

// Add adds a host of the zone, if it has room.
func (h *Hosts) Add(zone string, host Host) {
	if host.prepare(&h.demand) {
		h.byZone[zone] = append(h.byZone[zone], host)
		h.hasTiers = h.hasTiers || host.Tier != TierFixed
		delete(h.next, zone)
	}
}

// prepare reports whether the host has room for one more instance. Instances without a
// size reserve nothing.
func (h *Host) prepare(d *Demand) bool {
	if !d.Admits(h) {
		return false
	}
	after := h.Taken.Plus(d.Size, 1)
	used := after.Plus(h.replaced, -1)
	if !d.Pack && d.Size.CPUMillis+d.Size.MemoryMiB == 0 {
		used.CPUMillis, used.MemoryMiB = 0, 0 // or the host with the least reserved would get all such instances
	}
	h.share = max(share(used.CPUMillis, h.Capacity.CPUMillis), share(used.MemoryMiB, h.Capacity.MemoryMiB),
		share(used.Instances, h.Capacity.Instances))
	if !d.Pack {
		h.staying = used.Instances
	}
	load := h.Load.With(d.NeedMiB)
	needed := load.Total(after, BesideNeeds)
	if h.Tier != TierFixed { // rented hosts are packed, also by what has no limit
		h.share = max(h.share, share(needed.MemoryMiB, h.Capacity.MemoryMiB))
	}
	switch {
	case h.Capacity.Hold(needed):
	case h.Capacity.Hold(load.Total(after, BesideUse)):
		h.Tier = tierShort
		h.missingMiB = load.MissingMiB(h.Capacity, after, BesideNeeds)
	default:
		h.Tier = tierOverfilled
		h.missingMiB = load.MissingMiB(h.Capacity, after, BesideUse)
	}
	return true
}

// Admits reports whether one more instance fits on the host.
func (d *Demand) Admits(h *Host) bool {
	if d.OnePerHost && h.Own > 0 {
		return false
	}
	return h.Capacity.Hold(h.Load.With(d.NeedMiB).Total(h.Taken.Plus(d.Size, 1), d.Beside))
}

// Place counts one more instance on the host.
func (d *Demand) Place(h *Host) {
	h.Taken = h.Taken.Plus(d.Size, 1)
	h.Load = h.Load.With(d.NeedMiB)
	h.Own++
}

// Fit returns how many more instances a capacity has room for.
func (d *Demand) Fit(capacity, taken autoscaling.Resources) (n int64, unlimited bool) {
	n, unlimited = math.MaxInt32, true
	for _, r := range [][3]int64{
		{capacity.CPUMillis, taken.CPUMillis, d.Size.CPUMillis}, {capacity.MemoryMiB, taken.MemoryMiB, d.Size.MemoryMiB},
		{capacity.Instances, taken.Instances, d.Size.Instances},
	} {
		if limit, used, need := r[0], r[1], r[2]; limit > 0 && need > 0 {
			n, unlimited = min(n, max(0, limit-used)/need), false
		} else if limit > 0 && used > limit {
			return 0, false
		}
	}
	return n, unlimited
}

func share(taken, limit int64) float64 {
	if limit == 0 {
		return 0
	}
	return float64(taken) / float64(limit)
}

// Limit lets each host take at most as many further instances as most returns.
func (h *Hosts) Limit(most func(id string) int64) {
	if h == nil {
		return
	}
	clear(h.next)
	for zone, hosts := range h.byZone {
		h.byZone[zone] = slices.DeleteFunc(hosts, func(host Host) bool { return most(host.ID) <= 0 })
		for n := range h.byZone[zone] {
			host := &h.byZone[zone][n]
			if limit := most(host.ID); host.Most <= 0 || limit < host.Most {
				host.Most = limit
			}
		}
	}
}

// HaveRoom reports whether a host in the zone has room for one more instance.
func (h *Hosts) HaveRoom(zone string) bool {
	return h == nil || len(h.byZone[zone]) > 0 || len(h.byZone[""]) > 0
}

// MayOverfill reports whether only limits bind the instances.
func (h *Hosts) MayOverfill() bool { return h != nil && h.demand.Beside == BesideLimits }

// MissingMiB returns the memory that the host which Take would choose lacks for its use with one more instance.
func (h *Hosts) MissingMiB(zone string) int64 {
	if h == nil || !h.hasTiers || !h.HaveRoom(zone) {
		return 0
	}
	if next := h.peek(h.source(zone)); next.Tier == tierOverfilled {
		return next.missingMiB
	}
	return 0
}

// Take chooses a host in the zone for one more instance and takes its room: the host with
// the fewest instances of the group, then the one that is least used afterwards, then the
// lowest id. A group that packs takes the host that is most used, then the lowest id. See
// also Failures. Take returns "" for a provider without hosts.
func (h *Hosts) Take(zone string) (id string, ok bool) {
	if h == nil {
		return "", true
	}
	zone = h.source(zone)
	hosts := h.byZone[zone]
	if len(hosts) == 0 {
		return "", false
	}
	chosen := h.peek(zone)
	delete(h.next, zone)
	id = chosen.ID
	h.demand.Place(chosen)
	chosen.Most--
	hasRoom := chosen.Most != 0 && chosen.prepare(&h.demand)
	h.hasTiers = h.hasTiers || chosen.Tier != TierFixed
	if !hasRoom {
		*chosen = hosts[len(hosts)-1]
		h.byZone[zone] = hosts[:len(hosts)-1]
	}
	return id, true
}

// source returns the zone, or "" if its next instance goes to one of the hosts that are in every zone.
func (h *Hosts) source(zone string) string {
	own, shared := len(h.byZone[zone]), len(h.byZone[""])
	takesShared := own == 0
	if own > 0 && shared > 0 {
		takesShared = !h.demand.Pack && h.peek("").Own < h.peek(zone).Own // other zones need them, too
		takesShared = takesShared || h.peek("").Tier < h.peek(zone).Tier
		isOneShort := max(h.peek("").Tier, h.peek(zone).Tier) >= tierShort
		if isOneShort {
			takesShared = h.peek("").before(h.peek(zone), h.demand.Pack)
		}
		if h.Failures%2 == 1 && (!isOneShort || h.triesShortHosts()) {
			takesShared = !takesShared
		}
	}
	if takesShared {
		return ""
	}
	return zone
}

// peek returns the host of the zone that Take would choose, or nil.
func (h *Hosts) peek(zone string) *Host {
	next := h.next[zone]
	if next == nil && len(h.byZone[zone]) > 0 {
		next = &h.byZone[zone][h.best(h.byZone[zone])]
		h.next[zone] = next
	}
	return next
}

// Replace ranks the instance's host as if the instance had left. Its capacity stays taken.
func (h *Hosts) Replace(i *autoscaling.Instance) {
	if h == nil || h.demand.Pack {
		return
	}
	for _, zone := range slices.Compact([]string{i.Zone, ""}) {
		hosts := h.byZone[zone]
		if n := slices.IndexFunc(hosts, func(host Host) bool { return host.ID == i.Host }); n >= 0 {
			hosts[n].Own--
			hosts[n].replaced = hosts[n].replaced.Plus(i.Taken(), 1)
			hosts[n].prepare(&h.demand)
			delete(h.next, zone)
		}
	}
}

// Credit ranks the instance's host among those that lack memory as if the instance had left. Otherwise replacements
// would fill one host for good, and growth would take the room that they have left on another.
func (h *Hosts) Credit(i *autoscaling.Instance) {
	if h == nil || h.demand.NeedMiB == 0 {
		return
	}
	for _, zone := range slices.Compact([]string{i.Zone, ""}) {
		hosts := h.byZone[zone]
		if n := slices.IndexFunc(hosts, func(host Host) bool { return host.ID == i.Host }); n >= 0 {
			hosts[n].creditMiB += h.demand.NeedMiB
			delete(h.next, zone)
		}
	}
}

// failuresBeforeShort is how many machines in a row must fail to start before a host that lacks memory has its turn.
// A broken host must not keep all instances.
const failuresBeforeShort = 4

// triesShortHosts reports whether the failures give a host that lacks memory its turn.
func (h *Hosts) triesShortHosts() bool { return h.HostMayBeBroken && h.Failures >= failuresBeforeShort }

// turns returns among how many of the best hosts the launches rotate after failures.
func (h *Hosts) turns(hosts []Host) int {
	if h.Failures == 0 || h.triesShortHosts() {
		return len(hosts)
	}
	withRoom := 0
	for n := range hosts {
		if hosts[n].Tier < tierShort {
			withRoom++
		}
	}
	return cmp.Or(withRoom, len(hosts))
}

// best returns the index of the host that the next instance goes to. It may sort the hosts.
func (h *Hosts) best(hosts []Host) int {
	if passed := h.Failures % h.turns(hosts); passed > 0 {
		slices.SortFunc(hosts, func(a, b Host) int {
			if a.before(&b, h.demand.Pack) {
				return -1
			}
			return 1 // no two have the same id
		})
		return passed
	}
	best := 0
	for n := range hosts {
		if hosts[n].before(&hosts[best], h.demand.Pack) {
			best = n
		}
	}
	return best
}

func (h *Host) before(other *Host, pack bool) bool {
	pack = pack || h.Tier != TierFixed
	switch {
	case h.Tier != other.Tier:
		return h.Tier < other.Tier
	case h.Tier >= tierShort && h.lastingLack() != other.lastingLack():
		return h.lastingLack() < other.lastingLack()
	case h.Own != other.Own && !pack:
		return h.Own < other.Own
	case h.share != other.share:
		return (h.share < other.share) != pack
	case h.staying != other.staying, h.hasReplaced() != other.hasReplaced():
		return h.usedLess(other)
	}
	return h.ID < other.ID
}

// lastingLack returns the MiB that the host lacks once the replaced instances have left.
func (h *Host) lastingLack() int64 { return max(0, h.missingMiB-h.creditMiB) }

func (h *Host) hasReplaced() bool { return h.replaced.Instances > 0 }

// usedLess orders hosts by share, then by instances. Among equal ones, a replacement stays on its instance's host.
func (h *Host) usedLess(other *Host) bool {
	if h.share != other.share {
		return h.share < other.share
	}
	if h.staying != other.staying {
		return h.staying < other.staying
	}
	return h.hasReplaced() && !other.hasReplaced()
}
