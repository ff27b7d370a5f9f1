package placement

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// VictimRules determine which instances of a group leave on scale-in.
type VictimRules struct {
	Group *autoscaling.Group
	// Load returns how busy an instance is, for LEAST_BUSY. If it is nil or the
	// load is unknown, the policy treats the instance as idle.
	Load func(autoscaling.InstanceID) (load float64, known bool)
	// Clients is for LEAST_BUSY, and for DEFAULT in a group whose clients stay with their instances. It may be nil.
	Clients func(autoscaling.InstanceID) autoscaling.Clients
	// Unreachable ranks an instance with the unhealthy ones, since it may be down. It may be nil.
	Unreachable func(*autoscaling.Instance) bool
	// Spare are never chosen, but they count for their zones.
	Spare map[autoscaling.InstanceID]bool
	// IsHeld spares further instances. It may be nil.
	IsHeld func(*autoscaling.Instance) bool
	// NewestLaunchFirst replaces the termination policies for instances that have not served yet: those that are
	// closest to serving stay.
	NewestLaunchFirst bool
	// Staying returns how many instances of all groups stay on a host. If it is nil, hosts break no ties.
	Staying func(provider, host string) int64
	// BoughtUse returns how much the instance's host is used, if it is a bought one. It may be nil.
	BoughtUse func(*autoscaling.Instance) (use int64, isBought bool)
	// Catalog and Now are for CLOSEST_TO_NEXT_INSTANCE_HOUR. If Catalog is nil, all periods are an hour.
	Catalog func(provider string) autoscaling.Catalog
	Now     autoscaling.Time
}

// Choice is an instance that was chosen to leave. Why explains the choice; it is
// set for the first MaxVictims choices, since no more are stored.
type Choice struct {
	*autoscaling.Instance
	Why note.Note
}

// PickVictims chooses the instances that leave when the capacity of a group goes
// down by n, in the order in which they leave. Their capacity never exceeds n.
//
// Canaries leave first, then the instance that fails alone, those with a removal deadline, those without a machine,
// launching ones, and those in service. Within the last three stages the order is: unhealthy instances;
// instances that were not attached, if the group keeps attached ones longest;
// instances in zones that the group does not have; instances on the emptiest bought host;
// instances in the fullest zone
// or, with PRIORITY, the last one; then the termination policies, each as a
// filter; then the fullest host; then the lowest id.
//
// Held instances, instances on standby and leaving instances are never chosen.
func PickVictims(r VictimRules, live []*autoscaling.Instance, n int32) []Choice {
	if n <= 0 {
		return nil
	}
	crowd, hosts := Crowd{}, r.tenantsByHost(live)
	stages, launching := map[int][]victim{}, r
	if r.NewestLaunchFirst {
		g := *r.Group
		g.TerminationPolicies = []autoscaling.TerminationRule{autoscaling.TerminateNewestInstance}
		launching.Group = &g
	}
	precedenceOf := r.precedenceAmong(live)
	rulesOf := func(stage int) VictimRules {
		if stage < firstServingStage {
			return launching
		}
		return r
	}
	for _, i := range live {
		if i.Counted() {
			crowd[i.Zone] += i.Capacity()
		}
		if r.mayChoose(i) {
			s := r.stage(i, precedenceOf(i))
			v := rulesOf(s).victim(i)
			if host := hosts[i.Host]; host != nil {
				v.host = *host
				host.own-- // so that hosts take turns
			}
			stages[s] = append(stages[s], v)
		}
	}
	p := picking{crowd: crowd, left: n}
	for s := range victimStages {
		if len(stages[s]) > 0 && p.left > 0 {
			p.rules = rulesOf(s)
			p.pickStage(p.pickOnBought(stages[s]))
		}
	}
	return p.picked
}

// mayChoose reports whether PickVictims may choose the instance.
func (r VictimRules) mayChoose(i *autoscaling.Instance) bool {
	return i.Counted() && !r.Spare[i.ID] && (r.IsHeld == nil || !r.IsHeld(i))
}

// Removable returns the capacity that PickVictims would find, without picking. It
// reports false if instances of several capacities make that depend on the choice.
func (r VictimRules) Removable(live []*autoscaling.Instance, n int32) (found int32, known bool) {
	weight := int32(0)
	for _, i := range live {
		if !r.mayChoose(i) {
			continue
		}
		if weight == 0 {
			weight = i.Capacity()
		}
		if i.Capacity() != weight {
			return 0, false
		}
		if found+weight <= n {
			found += weight
		}
	}
	return found, true
}

const (
	firstServingStage = int(asUsual) + 2<<3
	victimStages      = int(asUsual) + 3<<3
)

// stage orders candidates by the criteria that precede zones and policies. Lower
// stages leave first.
func (r VictimRules) stage(i *autoscaling.Instance, p precedence) int {
	s := 2
	switch {
	case p != asUsual:
		return int(p)
	case i.State == autoscaling.Initial:
		s = 0
	case i.State.Launching() && !i.Served: // not if it returns from standby or by a ROLLBACK
		s = 1
	}
	s <<= 1
	if !r.isBroken(i) {
		s |= 1
	}
	s <<= 1
	if r.Group.AttachedLast && i.Origin == autoscaling.OriginAttached {
		s |= 1
	}
	s <<= 1
	if r.Group.HasZone(i.Zone) {
		s |= 1
	}
	return int(asUsual) + s
}

func (r VictimRules) isBroken(i *autoscaling.Instance) bool {
	return i.Health == autoscaling.HealthUnhealthy || i.Stopped || r.isUnreachable(i)
}

func (r VictimRules) isUnreachable(i *autoscaling.Instance) bool {
	return r.Unreachable != nil && r.Unreachable(i)
}

// picking is a choice in progress.
type picking struct {
	rules  VictimRules
	crowd  Crowd
	left   int32 // capacity that has still to leave
	picked []Choice
}

// pickStage takes candidates zone by zone. The candidates of each zone are in the
// order of the policies, so each turn compares the first ones of the zones.
func (p *picking) pickStage(stage []victim) {
	byZone := map[string][]victim{}
	var zones []string
	slices.SortFunc(stage, compareVictims)
	for _, v := range stage {
		if byZone[v.Zone] == nil {
			zones = append(zones, v.Zone)
		}
		byZone[v.Zone] = append(byZone[v.Zone], v)
	}
	// This ends, since every turn removes a candidate from byZone.
	for p.left > 0 {
		best := ""
		for _, z := range zones {
			if len(byZone[z]) > 0 && (best == "" || p.zoneFirst(z, best, byZone)) {
				best = z
			}
		}
		if best == "" {
			break
		}
		v := byZone[best][0]
		if w := v.Capacity(); w <= p.left {
			c := Choice{Instance: v.Instance}
			if len(p.picked) < autoscaling.MaxVictims {
				c.Why = p.why(v, byZone)
			}
			p.picked = append(p.picked, c)
			p.left -= w
			p.crowd[best] -= w
		}
		byZone[best] = byZone[best][1:]
	}
}

func (p *picking) zoneFirst(a, b string, byZone map[string][]victim) bool {
	if p.rules.Group.ZonePolicy == autoscaling.ZonePriority {
		if pa, pb := p.rules.priority(a), p.rules.priority(b); pa != pb {
			return pa > pb
		}
	} else if p.crowd[a] != p.crowd[b] {
		return p.crowd[a] > p.crowd[b]
	}
	if va, vb := byZone[a][0], byZone[b][0]; p.rules.hostsDecide(va, vb) {
		return va.host.others > vb.host.others
	}
	return compareVictims(byZone[a][0], byZone[b][0]) < 0
}

// priority returns the position of a zone in the group. Zones that the group does
// not have come last.
func (r VictimRules) priority(zone string) int {
	for at, z := range r.Group.Zones {
		if z.Name == zone {
			return at
		}
	}
	return len(r.Group.Zones)
}

// victim is a candidate with one key per policy. A chain of filters is an order by
// the first policy, then the second, and so on.
type victim struct {
	*autoscaling.Instance
	keys []float64 // lower goes first
	host tenants   // when the earlier candidates have left
}

func compareVictims(a, b victim) int {
	if c := slices.Compare(a.keys, b.keys); c != 0 {
		return c
	}
	if a.host != b.host {
		return int(cmp.Or(b.host.own-a.host.own, b.host.others-a.host.others))
	}
	return cmp.Compare(a.ID, b.ID)
}

// These are parts of DEFAULT and of LEAST_BUSY, and no policies that a group can name.
const (
	fewestClients autoscaling.TerminationRule = "fewest clients"
	fewestOpen    autoscaling.TerminationRule = "fewest open requests"
)

func (r VictimRules) countsClients() bool { return r.Clients != nil && r.Group.KeepsClients() }

// filters returns the termination policies of the group, with DEFAULT expanded.
func (r VictimRules) filters() []autoscaling.TerminationRule {
	policies := r.Group.TerminationPolicies
	if len(policies) == 0 {
		policies = []autoscaling.TerminationRule{autoscaling.TerminateDefault}
	}
	filters := make([]autoscaling.TerminationRule, 0, len(policies)+1)
	for _, p := range policies {
		switch {
		case p == autoscaling.TerminateLeastBusy && r.Clients != nil: // a request that waits uses no CPU
			filters = append(filters, fewestOpen, p)
		case p != autoscaling.TerminateDefault:
			filters = append(filters, p)
		case r.countsClients():
			filters = append(filters, autoscaling.TerminateOldestConfiguration, fewestClients, autoscaling.TerminateOldestInstance)
		default:
			filters = append(filters, autoscaling.TerminateOldestConfiguration, autoscaling.TerminateOldestInstance)
		}
	}
	return filters
}

func (r VictimRules) victim(i *autoscaling.Instance) victim {
	filters := r.filters()
	v := victim{Instance: i, keys: make([]float64, len(filters))}
	for n, p := range filters {
		switch p {
		case autoscaling.TerminateOldestInstance:
			v.keys[n] = float64(i.CreateTime)
		case autoscaling.TerminateNewestInstance:
			v.keys[n] = -float64(i.CreateTime)
		case autoscaling.TerminateOldestConfiguration:
			v.keys[n] = float64(r.firstUse(i))
		case fewestClients:
			v.keys[n] = r.Clients(i.ID).Count()
		case fewestOpen:
			v.keys[n] = math.Round(r.Clients(i.ID).Open)
		case autoscaling.TerminateLeastBusy:
			v.keys[n] = r.load(i)
		case autoscaling.TerminateClosestToNextHour:
			v.keys[n] = float64(r.paidTimeLeft(i))
		case autoscaling.TerminateRandomSeeded:
			v.keys[n] = float64(autoscaling.StableHash(string(r.Group.UID), string(i.ID)) >> 11) // exact in a float64
		}
	}
	return v
}

// firstUse returns when the group first used the configuration version of the
// instance.
func (r VictimRules) firstUse(i *autoscaling.Instance) autoscaling.Time {
	for _, u := range r.Group.FirstUse {
		if u.Configuration == i.Configuration && u.Version == i.Version {
			return u.Time
		}
	}
	return 0 // never launched by the group: older than all versions that were
}

func (r VictimRules) load(i *autoscaling.Instance) float64 {
	if r.Load != nil {
		if load, known := r.Load(i.ID); known {
			return load
		}
	}
	return 0
}

func (r VictimRules) paidTimeLeft(i *autoscaling.Instance) time.Duration {
	var c autoscaling.Catalog
	if r.Catalog != nil {
		c = r.Catalog(i.Provider)
	}
	c.BillingPeriod = cmp.Or(c.BillingPeriod, time.Hour)
	return c.PaidUntil(i, r.Now).Sub(r.Now)
}
