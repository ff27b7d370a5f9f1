package lifecycle

import (
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// The edit that drops a named volume often drops exclusive or shared_volumes with it, and a rollback restores only the
// version. So the source of a refresh is still placed with such a volume. The group does not follow it, and therefore
// cannot move or release it: the remedy for each wait is another edit.

// withDroppedVolumes narrows the decision for the version. Only a rollback waits, since the user has chosen the deploy.
func withDroppedVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
	d volumes.Decision) volumes.Decision {
	homes := droppedHomes(r, g, v)
	if len(homes) == 0 || d.Kind == volumes.Wait {
		return d
	}
	why := DescribeDroppedVolume(r, g, v)
	switch {
	case why == "":
		d.Kind = volumes.OnHost
		d.Host = r.Host(homes[0].Provider, homes[0].Host)
	case g.Refresh.GoesBack():
		d.Kind = volumes.Wait
		d.Host = nil
		d.Volume = ""
		d.Why = why
	}
	return d
}

// DescribeDroppedVolume returns why the source of the group's refresh cannot have a volume that it had; "": it can.
func DescribeDroppedVolume(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) note.Note {
	homes := droppedHomes(r, g, v)
	for _, home := range homes {
		h := r.Host(home.Provider, home.Host)
		_, writes := v.Mounts(home.Name)
		isElsewhere := func(other *autoscaling.VolumeHome) bool { return other.Host != home.Host }
		isAlone := func(user *autoscaling.Group) bool { return !user.Shares(home.Name) }
		var problem string
		switch {
		case h == nil || !home.IsOn(h) || !h.IsOpen() || home.Move != nil:
			problem = "it cannot start there now"
		case slices.ContainsFunc(slices.Concat(homes, VolumeHomes(r, g, v)), isElsewhere):
			problem = "its other volumes are elsewhere"
		case writes && home.Namespace == "" && g.Max > 1:
			problem = "that has had one writer, while the group may now have several instances"
		case writes && slices.ContainsFunc(usersOf(r, home), isAlone):
			problem = "another group now writes that alone"
		default:
			continue
		}
		const format = "the earlier version needs volume %s on host %s, and %s: " +
			"`asctl apply` its files, which restores `exclusive` or `sharedVolumes`, or deploy another version"
		return note.Text(fmt.Sprintf(format, home.Name, home.Host, problem)) // as text, for nodes of every version
	}
	return ""
}

// droppedHomes returns the records of the volumes that the version has had, and that the group neither follows nor
// mounts with the version that it names.
func droppedHomes(r fsm.Reader, g *autoscaling.Group,
	v *autoscaling.ConfigurationVersion) (homes []*autoscaling.VolumeHome) {
	if !g.Refresh.Governs() || g.Refresh.Source.Digest != v.Digest || g.OnePerHost {
		return nil
	}
	named, _ := NamedVersion(r, g)
	for _, name := range slices.Sorted(maps.Keys(autoscaling.Volumes(v.Template.ProviderConfig))) {
		home := r.VolumeHome(v.Template.Provider, name)
		state := VolumeState(r, home)
		binds := state == volumes.Bound || state == volumes.Moving
		isStillMounted, _ := named.Mounts(name)
		if !binds || isStillMounted || slices.Contains(g.FollowedVolumes(v), name) {
			continue
		}
		wasFollowed := home.Namespace == g.Namespace || home.Group == g.UID
		if wasFollowed && !wasSpread(r, g, v) {
			homes = append(homes, home)
		}
	}
	return homes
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
