package docker

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"

	"github.com/asctl/as/internal/providers"
)

// labelInherited has the volumes that a container writes without naming them, separated by spaces. It omits the kept
// volumes that lie in another volume, since the groups that share that volume share them too.
const labelInherited = "as.inherited"

func inheritedAmong(mounts, named []mount.Mount) string {
	var names []string
	for _, m := range mounts {
		isNamed := slices.ContainsFunc(named, func(n mount.Mount) bool { return n.Source == m.Source && !n.ReadOnly })
		below, _ := placeOf(m.Target, mounts)
		comesWithAnother := isUnnamed(m.Source) && below != ""
		if !isNamed && !m.ReadOnly && !comesWithAnother {
			names = append(names, m.Source)
		}
	}
	return strings.Join(names, " ")
}

// keptAmong returns the kept volumes that the mounts write.
func keptAmong(mounts []mount.Mount) (names []string) {
	for _, m := range mounts {
		if isUnnamed(m.Source) && !m.ReadOnly {
			names = append(names, m.Source)
		}
	}
	return names
}

// checkInheritsAlone refuses to start a second writer of an inherited volume, or of a kept one that its group or another
// cluster writes. No configuration of that group names it, so the leader may not know that the container has it.
func (e *engine) checkInheritsAlone(ctx context.Context, c *container.InspectResponse) error {
	labels := c.Config.Labels
	inherited := strings.Fields(labels[labelInherited])
	names := slices.Concat(inherited, keptAmong(volumeMounts(c.Mounts)))
	if len(names) == 0 {
		return nil
	}
	containers, err := e.allContainers(ctx)
	if err != nil {
		return err
	}
	users, err := e.volumeUsers(ctx, containers)
	if err != nil {
		return err
	}
	inheritedBy := map[string][]string{}
	for _, other := range containers {
		inheritedBy[other.ID] = strings.Fields(other.Labels[labelInherited])
	}
	for _, name := range names {
		for _, u := range users[name] {
			writes := u.Running && u.Writable
			isOfGroup := u.Cluster == labels[labelCluster] && u.Group == labels[labelGroup]
			isOfOtherCluster := u.Cluster != "" && u.Cluster != labels[labelCluster]
			switch {
			case !writes || isOfGroup:
			case !isUnnamed(name):
				return providers.Errorf(providers.Failed, "host %s: container %s writes volume %s, which this group "+
					"keeps from an earlier version: stop that container, or name a volume at that path",
					e.host, u.Name, name)
			case isOfOtherCluster:
				return providers.Errorf(providers.Failed, "host %s: container %s of another cluster still writes "+
					"volume %s: stop that container", e.host, u.Name, name)
			case u.Group != "" && slices.Contains(inherited, name):
				return providers.Errorf(providers.Failed, "host %s: container %s of group %s writes volume %s, which was "+
					"kept for this group: stop that group, or give this one another name", e.host, u.Name, path.Base(u.Group), name)
			case !isJob(labels) && slices.Contains(inheritedBy[u.MachineID], name):
				return providers.Errorf(providers.Failed, "host %s: container %s of the exclusive group %s writes its kept "+
					"volume %s: stop that group, or mount the volume read-only", e.host, u.Name, path.Base(u.Group), name)
			}
		}
	}
	return nil
}
