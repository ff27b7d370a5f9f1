package storage

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A shared volume has one record of its host, like an exclusive group's volume. Several groups follow that record, so
// a launch that is placed elsewhere never moves it: the launch moves instead.

// SharersOf returns the groups of the namespace that list the volume, in order. A group without a configuration counts.
func SharersOf(r fsm.Reader, namespace, provider, volume string) (sharers []*autoscaling.Group) {
	if namespace == "" {
		return nil
	}
	for g := range r.Groups(namespace) {
		if !g.Shares(volume) {
			continue
		}
		if own := assess.ProviderOf(r, g); own == "" || own == provider {
			sharers = append(sharers, g)
		}
	}
	return sharers
}

// SharersOnHost returns the groups that list the volume and have an instance or a job on its host, other than except.
// A fenced host has none.
func SharersOnHost(r fsm.Reader, home *autoscaling.VolumeHome, except autoscaling.InstanceID) []*autoscaling.Group {
	h := r.Host(home.Provider, home.Host)
	if h == nil || h.Fenced || !home.IsOn(h) {
		return nil
	}
	isAbsent := func(g *autoscaling.Group) bool {
		for i := range r.InstancesAndJobs(g.UID) {
			isHere := i.Provider == h.Provider && i.Host == h.ID
			if isHere && i.ID != except && assess.IsStaying(i) {
				return false
			}
		}
		return true
	}
	return slices.DeleteFunc(SharersOf(r, home.Namespace, home.Provider, home.Name), isAbsent)
}

// UsersOf returns the groups that follow the record: the one that it names, and those that share the volume.
func UsersOf(r fsm.Reader, home *autoscaling.VolumeHome) []*autoscaling.Group {
	users := SharersOf(r, home.Namespace, home.Provider, home.Name)
	if g := recordedUser(r, home); g != nil && !slices.Contains(users, g) {
		users = append(users, g)
	}
	return users
}

// recordedUser returns the group that the record names, if that still follows it, or will with its next launch.
func recordedUser(r fsm.Reader, home *autoscaling.VolumeHome) *autoscaling.Group {
	g := r.Group(home.Group)
	if g == nil || g.State == autoscaling.GroupDeleted {
		return nil
	}
	follows := func(v *autoscaling.ConfigurationVersion) bool { return slices.Contains(NamedHomes(r, g, v), home) }
	if !slices.ContainsFunc(VersionsInUse(r, g), follows) {
		return nil
	}
	return g
}

// mayWrite reports whether a version that the group launches or runs writes the volume.
func mayWrite(r fsm.Reader, g *autoscaling.Group, volume string) bool {
	return slices.ContainsFunc(VersionsInUse(r, g), func(v *autoscaling.ConfigurationVersion) bool {
		_, writes := v.Mounts(volume)
		return writes
	})
}

// RivalOf returns a group that keeps g from the volume, or nil. Groups of different namespaces are always rivals. Those
// of one are if both write it, and not both list it. Of two rivals, the one that the record names has the volume.
func RivalOf(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) *autoscaling.Group {
	if home.Group == g.UID {
		return nil
	}
	writes := func(g *autoscaling.Group) bool { return !g.Shares(home.Name) || mayWrite(r, g, home.Name) }
	for _, other := range UsersOf(r, home) {
		if other.Namespace != g.Namespace {
			if yieldsTo(r, other, g, home) {
				continue
			}
			return other
		}
		bothList := g.Shares(home.Name) && other.Shares(home.Name)
		if other.UID != g.UID && !bothList && writes(g) && writes(other) {
			return other
		}
	}
	return rivalHeir(r, g, home)
}

// yieldsTo reports whether the volume's recorded owner is of g's namespace, and the claimant has no machine with it.
func yieldsTo(r fsm.Reader, claimant, g *autoscaling.Group, home *autoscaling.VolumeHome) bool {
	owner := r.VolumeOwner(home.Provider, home.Name, home.Host)
	if owner == nil || owner.Namespace != g.Namespace {
		return false
	}
	for i := range r.InstancesAndJobs(claimant.UID) {
		if mounts, _ := r.ConfigurationVersion(i.Configuration, i.Version).Mounts(home.Name); mounts && i.MachineID != "" {
			return false
		}
	}
	return true
}

// DescribeRival returns why another group keeps g from the volume, given that one does.
func DescribeRival(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) note.Note {
	switch rival := RivalOf(r, g, home); {
	case !g.Shares(home.Name) && !rival.Shares(home.Name):
		return note.VolumeTaken(home.Name)
	case rival.Namespace != g.Namespace:
		return note.VolumeOfOtherNamespace(home.Name)
	default:
		return note.VolumeNotListed(rival.ID, home.Name)
	}
}

// nameUser sets whose the record is after a launch of g. Among groups that share the volume it stays with the first
// writer: if each launch took it, concurrent ones would never find it confirmed.
func nameUser(r fsm.Reader, g *autoscaling.Group, home, was *autoscaling.VolumeHome) {
	home.Group = g.UID
	home.Namespace = ""
	isShared := was.Namespace == g.Namespace && len(SharersOf(r, g.Namespace, home.Provider, home.Name)) > 0
	if !isShared && !g.Shares(home.Name) {
		return
	}
	home.Namespace = g.Namespace
	first := recordedUser(r, was)
	if first == nil {
		return
	}
	if mayWrite(r, first, home.Name) || !mayWrite(r, g, home.Name) {
		home.Group = first.UID
	}
}

// CompanionsOf returns the other groups that have to run on one host with g: those that list one of its volumes, and
// so on along the chain.
func CompanionsOf(r fsm.Reader, g *autoscaling.Group, provider string) []*autoscaling.Group {
	chain := []*autoscaling.Group{g}
	seenGroups := map[autoscaling.UID]bool{g.UID: true}
	seenVolumes := map[string]bool{}
	for n := 0; n < len(chain); n++ { // ends, because no group is added twice
		for _, volume := range chain[n].SharedVolumes {
			if seenVolumes[volume] {
				continue
			}
			seenVolumes[volume] = true
			for _, other := range SharersOf(r, g.Namespace, provider, volume) {
				if !seenGroups[other.UID] {
					seenGroups[other.UID] = true
					chain = append(chain, other)
				}
			}
		}
	}
	return chain[1:]
}

// HostsMounting returns the host of each machine of the group that mounts the volume and stays, whatever its version.
func HostsMounting(r fsm.Reader, g *autoscaling.Group, provider, volume string) (hosts []string) {
	for i := range r.InstancesAndJobs(g.UID) {
		mounts, _ := r.ConfigurationVersion(i.Configuration, i.Version).Mounts(volume)
		hasMachine := i.Provider == provider && i.MachineID != ""
		if mounts && hasMachine && assess.IsStaying(i) {
			hosts = append(hosts, i.Host)
		}
	}
	return hosts
}
