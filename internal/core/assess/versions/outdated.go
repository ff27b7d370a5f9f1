package versions

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// OutdatedCount returns how many instances were launched from another configuration, or
// another version of it, than the group names now. Leaving and attached ones do not count.
// Once the group has had a refresh, versions are compared by digest.
func OutdatedCount(r fsm.Reader, g *autoscaling.Group) int32 {
	v, _ := assess.NamedVersion(r, g)
	switch {
	case v == nil:
		return 0
	case g.Refresh != nil:
		return CountOtherDigests(r, g, v)
	}
	return r.OtherVersionsCount(g.UID, v)
}

// CountOtherDigests returns how many instances were launched from versions with another content than v.
func CountOtherDigests(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (others int32) {
	for other, n := range r.VersionCounts(g.UID) {
		if other.Digest != v.Digest {
			others += n
		}
	}
	return others
}

// MostOutdated returns the version of most of these instances; nil if there are none.
func MostOutdated(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (found *autoscaling.ConfigurationVersion) {
	most := int32(0)
	for other, n := range r.VersionCounts(g.UID) {
		if other.Digest != v.Digest && n > most {
			found, most = other, n
		}
	}
	return found
}

// FirstOutdated returns the first instance that OutdatedCount counts, or "".
func FirstOutdated(r fsm.Reader, g *autoscaling.Group) autoscaling.InstanceID {
	v, _ := assess.NamedVersion(r, g)
	if v == nil {
		return ""
	}
	same := MatchVersion(r, v.Digest)
	for i := range r.Instances(g.UID) {
		if isOutdated(r, v, i) && (g.Refresh == nil || !same.Matches(i)) {
			return i.ID
		}
	}
	return ""
}

func isOutdated(r fsm.Reader, v *autoscaling.ConfigurationVersion, i *autoscaling.Instance) bool {
	return !i.Warm && i.Origin != autoscaling.OriginAttached && !i.State.LeavingForGood() && i.State != autoscaling.Detaching &&
		!i.IsSetAside() && !r.SameVersion(v, i.Configuration, i.Version)
}

// HasInstancesOf reports whether a live instance or job of the group was launched from the
// configuration.
func HasInstancesOf(r fsm.Reader, g *autoscaling.Group, configuration autoscaling.UID) bool {
	used := len(g.FirstUse) == assess.MaxFirstUse || // older uses are forgotten
		slices.ContainsFunc(g.FirstUse, func(u autoscaling.ConfigurationUse) bool { return u.Configuration == configuration })
	if !used && r.Counts(g.UID).Jobs == 0 {
		return false
	}
	for i := range r.LiveRecords(g.UID) {
		if i.Configuration == configuration {
			return true
		}
	}
	return false
}

// RefreshNeeds reports whether the group's refresh may still launch from the configuration.
func RefreshNeeds(g *autoscaling.Group, configuration autoscaling.UID) bool {
	f := g.Refresh
	return f.Governs() && f.Source.Configuration == configuration || f.Advances() && f.Target.Configuration == configuration
}

// NeedsVersions reports whether an instance or a refresh needs a version of the configuration.
func NeedsVersions(r fsm.Reader, c *autoscaling.Configuration) bool {
	for g := range r.Groups(c.Namespace) {
		if RefreshNeeds(g, c.UID) || HasInstancesOf(r, g, c.UID) {
			return true
		}
	}
	return false
}
