package admission

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// WarmTarget returns how many instances the group's warm pool should have while the group has the capacity.
func WarmTarget(r fsm.Reader, g *autoscaling.Group, capacity int32) int32 {
	v := assess.ConfigurationOf(r, g)
	if v == nil || !g.HasWarmPool() {
		return 0
	}
	return min(g.WarmPool.Size, max(0, g.Max-capacity)/assess.Lightest(v))
}

// RoomInWarmPool returns how many more instances may enter the pool.
func RoomInWarmPool(r fsm.Reader, g *autoscaling.Group) int32 {
	c := r.Counts(g.UID)
	return max(0, min(WarmTarget(r, g, g.Desired)-c.Warm, g.WarmBound()-c.Warm-c.WarmLeaving))
}

// DescribeLackingMode returns why the provider, which has the modes, cannot park the group's instances; "" if it can.
func DescribeLackingMode(g *autoscaling.Group, provider string, modes []autoscaling.ParkMode) note.Note {
	if !g.HasWarmPool() || slices.Contains(modes, g.WarmPool.Mode) {
		return ""
	}
	names := make([]string, len(modes))
	for n, m := range modes {
		names[n] = string(m)
	}
	return note.ParkModeLacking(provider, string(g.WarmPool.Mode), strings.Join(names, ", "))
}

// WarmFitness judges whether instances are of use to a group's warm pool.
type WarmFitness struct {
	r       fsm.Reader
	g       *autoscaling.Group // with the zones that it uses
	version *autoscaling.ConfigurationVersion
	now     autoscaling.Time
	ages    disruption.Decider
}

// WarmFitnessOf returns the judge for the group.
func WarmFitnessOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) WarmFitness {
	ages := disruption.NewDecider(r, g, now, nil)
	return WarmFitness{r: r, g: assess.WithZones(r, g), version: assess.ConfigurationOf(r, g), now: now, ages: ages}
}

// Expiry returns from when the instance is too old for the pool, or Never.
func (f WarmFitness) Expiry(i *autoscaling.Instance) autoscaling.Time {
	return f.ages.Expiry(assess.LifetimeEnd(f.g, i))
}

// Objection returns why the instance must not stay in the pool, or enter it; "" if it may.
func (f WarmFitness) Objection(i *autoscaling.Instance) note.Note {
	h, end := f.r.Host(i.Provider, i.Host), assess.LifetimeEnd(f.g, i)
	isSilentForLong := h != nil && h.IsSilent() && h.Doubt != ""
	isPresumedLost := h != nil && h.Unconfirmed
	switch hook := assess.NewerLaunchHook(f.r, i); {
	case f.isOutdated(i):
		return note.WarmOutdated()
	case hook != "":
		return note.HookIsNewer(hook)
	case i.HostLost, isSilentForLong, isPresumedLost: // parked machines cannot show that their host is alive
		return note.HostIsSilent(i.Host)
	case h != nil && h.Drain != nil:
		return note.LeavesHost(h.ID, h.Drain.Reason)
	case !f.g.HasZone(i.Zone):
		return note.WarmOtherZone(i.Zone)
	case end != autoscaling.Never && f.now >= f.Expiry(i):
		return note.TooOld(f.g.MaxInstanceLifetime, end)
	case i.Warm && f.g.HasWarmPool() && i.ParkMode != f.g.WarmPool.Mode:
		return note.WarmOtherMode(string(i.ParkMode), string(f.g.WarmPool.Mode))
	}
	return ""
}

// isOutdated reports whether the instance lacks the launch version, or is older than a refresh of all instances.
func (f WarmFitness) isOutdated(i *autoscaling.Instance) bool {
	own, refresh := f.r.ConfigurationVersion(i.Configuration, i.Version), f.g.Refresh
	if own == nil || f.version == nil || own.Digest != f.version.Digest || refresh.Withdraws(i, own.Digest) {
		return true
	}
	promoted := refresh.Is(autoscaling.RefreshSuccessful) || refresh.Advances() && refresh.Promoted
	return promoted && refresh.ReplacesAll() && i.CreateTime < refresh.StartTime
}

// Resumable returns the instances that a launch may take out of the group's warm pool now, the oldest first.
func Resumable(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (found []*autoscaling.Instance) {
	if r.Counts(g.UID).ByState[autoscaling.Warmed] == 0 || DescribeLaunchHold(g) != "" || assess.CompletesWave(g) ||
		assess.HasCondition(g, autoscaling.ConditionProviderDown) {
		return nil
	}
	if g.AllFailSince != 0 {
		return nil // it would enter service on a check from before the trouble, and seem to show that replacing helps
	}
	fitness := WarmFitnessOf(r, g, now)
	for i := range r.WarmInstances(g.UID) {
		h := r.Host(i.Provider, i.Host)
		if i.State == autoscaling.Warmed && (h == nil || !h.IsSilent() && !h.Missing) && fitness.Objection(i) == "" {
			found = append(found, i)
		}
	}
	slices.Reverse(found)
	return found
}
