package autoscaling

import (
	"regexp"
	"slices"
)

var volumeName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]+$`)

// Shares reports whether the group lists the volume in shared_volumes. It need not mount it.
func (g *GroupSpec) Shares(volume string) bool { return slices.Contains(g.SharedVolumes, volume) }

// FollowsVolumes reports whether volumes can keep the group on a host.
func (g *GroupSpec) FollowsVolumes() bool { return g.Exclusive || len(g.SharedVolumes) > 0 }

// FollowedVolumes returns the volumes on whose host the version runs, in order: those that the group lists, and all
// that an exclusive group writes. v may be nil.
func (g *GroupSpec) FollowedVolumes(v *ConfigurationVersion) []string {
	if v == nil {
		return nil
	}
	names := slices.Clone(g.SharedVolumes)
	if g.Exclusive {
		names = append(names, v.WritableVolumes()...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Mounts reports whether machines of the version mount the volume, and whether they write it. v may be nil.
func (v *ConfigurationVersion) Mounts(volume string) (mounts, writes bool) {
	if v == nil {
		return false, false
	}
	writes, mounts = Volumes(v.Template.ProviderConfig)[volume]
	return mounts, writes
}

func checkSharedVolumes(g *GroupSpec) error {
	switch {
	case len(g.SharedVolumes) == 0:
		return nil
	case g.HostGroup != nil:
		return FieldErrorf("shared_volumes", "a host group cannot have them: list them in the groups that run on its hosts")
	case g.OnePerHost:
		return FieldErrorf("anti_affinity", "cannot be HOST with shared_volumes: all instances run on the volumes' host")
	}
	for _, name := range g.SharedVolumes {
		if !volumeName.MatchString(name) {
			return FieldErrorf("shared_volumes", "%q is not the name of a volume: give NAME of NAME:PATH, which has "+
				"two or more letters, digits, '_', '.' or '-'", name)
		}
	}
	return nil
}
