package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// versionCount is how many of a group's instances were launched from a version of a
// configuration, never 0. Leaving, attached and warm ones do not count.
type versionCount struct {
	configuration autoscaling.UID
	version       int32
	count         int32
}

func (s *shard) countVersion(i *autoscaling.Instance, by int32) {
	if i.Warm || i.Origin == autoscaling.OriginAttached || i.State.Final() || i.State.LeavingForGood() || i.State == autoscaling.Detaching {
		return
	}
	if i.IsSetAside() {
		return
	}
	at, found := slices.BinarySearchFunc(s.versions, i, func(v versionCount, i *autoscaling.Instance) int {
		return cmp.Or(cmp.Compare(v.configuration, i.Configuration), cmp.Compare(v.version, i.Version))
	})
	if !found {
		s.versions = slices.Insert(s.versions, at, versionCount{configuration: i.Configuration, version: i.Version})
	}
	if s.versions[at].count += by; s.versions[at].count == 0 {
		s.versions = slices.Delete(s.versions, at, at+1)
	}
}

// VersionCounts yields the versions that the group's instances were launched from, with their numbers. Leaving and
// attached instances do not count.
func (r Reader) VersionCounts(group autoscaling.UID) iter.Seq2[*autoscaling.ConfigurationVersion, int32] {
	return func(yield func(*autoscaling.ConfigurationVersion, int32) bool) {
		for _, c := range r.shard(group).versions {
			if v := r.ConfigurationVersion(c.configuration, c.version); v != nil && !yield(v, c.count) {
				return
			}
		}
	}
}

// OtherVersionsCount returns how many of the group's instances were launched from other
// versions than the given one, as SameVersion tells them apart. Leaving, attached and warm ones do not count.
func (r Reader) OtherVersionsCount(group autoscaling.UID, v *autoscaling.ConfigurationVersion) (others int32) {
	for _, c := range r.shard(group).versions {
		if !r.SameVersion(v, c.configuration, c.version) {
			others += c.count
		}
	}
	return others
}

// SameVersion reports whether a version is v, or whether only dialect fields have changed between the two.
func (r Reader) SameVersion(v *autoscaling.ConfigurationVersion, configuration autoscaling.UID, version int32) bool {
	if configuration != v.Configuration || version == v.Version {
		return configuration == v.Configuration
	}
	for n := min(version, v.Version); n <= max(version, v.Version); n++ {
		if other := r.ConfigurationVersion(configuration, n); other == nil || other.Digest != v.Digest {
			return false
		}
	}
	return true
}
