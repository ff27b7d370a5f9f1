package admission

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// This file chooses the victims of a scale-in: the instances that are removed. placement.PickVictims ranks them; the rules here
// say which are spared. These are instances that must not be disrupted now, and pairs of an old instance and its replacement,
// which count as one. A canary is such a replacement: it serves beside the old instance while a refresh (a deploy) tries a new
// version. Surplus is capacity above the desired one.

// StayingCanaries returns the canaries that a scale-in does not take, each with the instance that it replaces. The two
// count as one, or only the untried version might be left. A canary stays while it is protected. It also stays while the
// refresh watches it, as far as the desired capacity allows: in a group that often shrinks, that watch would otherwise
// never end.
func StayingCanaries(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
) iter.Seq2[*autoscaling.Instance, *autoscaling.Instance] {
	return func(yield func(canary, old *autoscaling.Instance) bool) {
		room := min(g.Desired, g.Surge())
		for i := range r.ReplacingInstances(g.UID) {
			old := r.Instance(g.UID, i.Replaces)
			if !i.Canary || old == nil || !old.State.Counted() {
				continue
			}
			isWatched := g.Refresh.Is(autoscaling.RefreshCanary) && g.Refresh.Warmup == 0 && old.Capacity() <= room
			if !isWatched && !disruption.Decide(r, g, i, disruption.ScaleIn, now).ByProtection() {
				continue
			}
			room -= old.Capacity()
			if !yield(i, old) {
				return
			}
		}
	}
}

// PickVictims picks instances that add up to at most a.ToRemove of capacity. If a rule has found that the instances of its last
// scale-out fail more than the others (NewestFail), the newest go. If AS itself removes surplus (TriggerSystem), all replacements
// and the instances that they replace are spared. Any other scale-in spares only the canaries that have to stay.
func PickVictims(r fsm.Reader, platform assess.Platform, g *autoscaling.Group,
	a *autoscaling.Activity, now autoscaling.Time, o Occupancy) []placement.Choice {
	isHeld := outlastsScaleIn(r, g, now)
	rules := placement.VictimRules{Group: assess.WithZones(r, g), Load: platform.Load, Clients: platform.Clients, Staying: r.StayingOnHost}
	rules.Catalog, rules.Now, rules.BoughtUse = r.Catalog, now, assess.BoughtHostUse(r, g)
	rules.Unreachable = platform.IsUnreachable
	rules.IsHeld = isHeld
	if a.Decision != nil && a.Decision.NewestFail && !g.SingleUse {
		rules.IsHeld = func(i *autoscaling.Instance) bool { return isHeld(i) || o.keeps(i) }
		return placement.PickNewest(rules, slices.Collect(r.Instances(g.UID)), a.ToRemove)
	}
	if a.Trigger.Kind == autoscaling.TriggerSystem {
		live, spared := removableSurplus(r, g)
		rules.Spare = spared
		return o.pick(rules, live, a.ToRemove)
	}
	rules.NewestLaunchFirst, rules.Spare = a.Trigger.Kind == autoscaling.TriggerRule, map[autoscaling.InstanceID]bool{}
	for _, i := range versions.WarmingUp(r, g) {
		rules.Spare[i.ID] = i.Served && !disruption.Decide(r, g, i, disruption.Warmup, now).MayGo()
	}
	for canary, old := range StayingCanaries(r, g, now) {
		rules.Spare[canary.ID] = true
		rules.Spare[old.ID] = true
	}
	paired := o.spareBesideCanaries(r, g.UID, rules.Spare)
	return o.pick(rules, slices.Collect(r.Instances(g.UID)), a.ToRemove-paired)
}

// outlastsScaleIn returns a test for the instances that a scale-in does not pick, whether their busy check says busy or
// idle: those that may not be disrupted now, and those that have done their task and leave anyway.
func outlastsScaleIn(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) func(*autoscaling.Instance) bool {
	return func(i *autoscaling.Instance) bool {
		return assess.HasDoneTask(g, i) || !disruption.Decide(r, g, i, disruption.ScaleIn, now).MayGo()
	}
}

// removableSurplus returns the instances that surplus is picked from, and those of them
// that are replacements and therefore spared. The instance that fails alone is picked although it has a replacement, which
// then is the surplus.
func removableSurplus(r fsm.Reader, g *autoscaling.Group) (live []*autoscaling.Instance, spared map[autoscaling.InstanceID]bool) {
	replaced := assess.BeingReplaced(r, g.UID)
	spared = map[autoscaling.InstanceID]bool{}
	needsNoSuccessor := g.Desired == 0 && g.Refresh.Is(autoscaling.RefreshCanary) // or old instances stay for the canary
	for i := range r.Instances(g.UID) {
		if replaced[i.ID] && !needsNoSuccessor && !g.IsFailing(i) {
			continue
		}
		if i.Replacing() && replaced[i.Replaces] {
			spared[i.ID] = true
		}
		live = append(live, i)
	}
	return live, spared
}

// SurplusCapacity returns how much of a surplus of n can leave now. Launches that have not begun can always be cancelled.
func SurplusCapacity(r fsm.Reader, g *autoscaling.Group, n int32, now autoscaling.Time, o Occupancy) int32 {
	found := min(n, r.Counts(g.UID).ToLaunch)
	if n -= found; n == 0 {
		return found
	}
	live, spared := removableSurplus(r, g)
	rules := placement.VictimRules{Group: assess.WithZones(r, g), Spare: spared, Staying: r.StayingOnHost}
	rules.BoughtUse = assess.BoughtHostUse(r, g)
	rules.IsHeld = outlastsScaleIn(r, g, now)
	if some, known := rules.Removable(live, n); known && !o.HasBusy() {
		return found + some
	}
	for _, i := range o.pick(rules, live, n) {
		found += i.Capacity()
	}
	return found
}
