package storage

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// DroppedVolumes returns the volumes that the source of the group's refresh has had, and that the group neither follows
// nor mounts with the version that it names.
func DroppedVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (dropped []volumes.Dropped) {
	isSource := g.Refresh.Governs() && g.Refresh.Source.Digest == v.Digest
	if !isSource || g.OnePerHost {
		return nil
	}
	named, _ := assess.NamedVersion(r, g)
	for _, name := range slices.Sorted(maps.Keys(autoscaling.Volumes(v.Template.ProviderConfig))) {
		home := r.VolumeHome(v.Template.Provider, name)
		volume := recordedVolume(r, home, "")
		binds := volume.State == volumes.Bound || volume.State == volumes.Moving
		isStillMounted, _ := named.Mounts(name)
		if !binds || isStillMounted || slices.Contains(g.FollowedVolumes(v), name) {
			continue
		}
		if !WasFollowedBy(home, g) || !hasHostWithout(r, home) || wasSpread(r, g, v) {
			continue
		}
		_, writes := v.Mounts(name)
		isAlone := func(user *autoscaling.Group) bool { return !user.Shares(name) }
		dropped = append(dropped, volumes.Dropped{
			Volume:         volume,
			GainsWriters:   writes && home.Namespace == "" && max(g.Max, g.Settings().Max) > 1,
			HasOtherWriter: writes && slices.ContainsFunc(UsersOf(r, home), isAlone),
		})
	}
	return dropped
}

// hasHostWithout reports whether a launch could miss the volume. If not, a rollback is like any edit that mounts it:
// further writers get a warning.
func hasHostWithout(r fsm.Reader, home *autoscaling.VolumeHome) bool {
	for h := range r.Hosts(home.Provider) {
		if !home.IsOn(h) && !h.Missing {
			return true
		}
	}
	return false
}

// wasSpread reports whether the version served on several hosts when the refresh started, each with a copy of its own.
func wasSpread(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	start := g.Refresh.StartTime
	instances := slices.Collect(r.Instances(g.UID))
	for i := range r.FinalInstances(g.UID) { // the newest first
		if i.EndTime < start {
			break
		}
		instances = append(instances, i)
	}
	hosts := map[string]bool{}
	for _, i := range instances {
		if i.Served && i.CreateTime < start && r.SameVersion(v, i.Configuration, i.Version) {
			hosts[i.Host] = true
		}
	}
	return len(hosts) > 1
}
