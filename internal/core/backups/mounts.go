package backups

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// mountReader tells which volumes the machines of groups get, as the provider chooses them.
type mountReader struct {
	r     fsm.Reader
	inner map[string][]*autoscaling.VolumeHome // the kept volumes, by the volume in which they lie

	claims claims
}

func newMountReader(r fsm.Reader) mountReader {
	m := mountReader{r: r, inner: map[string][]*autoscaling.VolumeHome{}, claims: claimsOf(r)}
	for home := range r.VolumeHomes() {
		if home.Kept && home.Below != "" {
			m.inner[home.Below] = append(m.inner[home.Below], home)
		}
	}
	return m
}

// running returns the volumes of the group's instances, or without any those of its next one. Until a refresh, an
// instance writes what its own version mounts.
func (m mountReader) running(g *autoscaling.Group) (mounts []Volume) {
	var versions []*autoscaling.ConfigurationVersion
	for i := range m.r.Instances(g.UID) {
		version := m.r.ConfigurationVersion(i.Configuration, i.Version)
		runs := i.Served && assess.IsStaying(i)
		if runs && !slices.Contains(versions, version) {
			versions = append(versions, version)
			mounts = append(mounts, m.of(g, version)...)
		}
	}
	if len(versions) == 0 {
		return m.of(g, assess.ConfigurationOf(m.r, g))
	}
	return mounts
}

// of returns the group's volumes in a version, which may be nil. They have no method yet.
func (m mountReader) of(g *autoscaling.Group, version *autoscaling.ConfigurationVersion) mountSet {
	var mounts mountSet
	for _, followed := range storage.FollowedVolumes(m.r, g, version, "") {
		v := Volume{Name: followed.Name, Provider: version.Template.Provider, Home: followed.Home, Group: g}
		switch {
		case followed.Rival != "":
		case followed.Inherited:
			mounts.addUnnamed(g, v.Home, v.Home.Mount.Path)
		case followed.State.HasData() && IsForeign(m.r, g, v.Provider, v.Name, v.Home.Host):
		case followed.Mounted:
			v.Path = version.MountPath(v.Name)
			_, v.writes = version.Mounts(v.Name)
			mounts = append(mounts, v.withKey())
		}
	}
	for home := range m.r.VolumesMountedBy(g.Namespace, g.ID) {
		if !g.Exclusive && home.Kept && !home.Left && MayKeep(g, version, home.Mount.Path) {
			mounts.addUnnamed(g, home, home.Mount.Path)
		}
	}
	for n := 0; n < len(mounts); n++ { // ends, because no volume is added twice
		outer := mounts[n]
		for _, home := range m.inner[outer.Name] {
			if m.isTwin(home) && mayBeRenamed(m.r, g) {
				continue
			}
			if target := outer.pathOfInner(home); target != "" && version.Inherits(target) {
				mounts.addUnnamed(g, home, target)
			}
		}
	}
	for n, v := range mounts {
		mounts[n].isTwin = v.IsUnnamed && m.isTwin(v.Home)
	}
	return mounts.withWrittenPaths()
}

// pathOfInner returns where the group gets a kept volume that lies in a volume of this name, or "".
func (v Volume) pathOfInner(home *autoscaling.VolumeHome) string {
	isBeside := v.Home != nil && v.Home.Provider == home.Provider && v.Home.Host == home.Host
	isLeftByGroup := home.Left && home.Mount.Group == v.Group.ID
	switch {
	case !isBeside, isLeftByGroup, home.Mount.Namespace != v.Group.Namespace:
		return ""
	case home.Within != "":
		return path.Join(v.Path, home.Within)
	case strings.HasPrefix(home.Mount.Path, v.Path+"/"): // recorded before state level 6
		return home.Mount.Path
	}
	return ""
}

// mountSet has the volumes of one version of a group, the named ones first.
type mountSet []Volume

func (s mountSet) indexAt(target string) int {
	return slices.IndexFunc(s, func(v Volume) bool { return v.Path == target })
}

// addUnnamed gives a path at most one volume. After a release it may have two records for a while.
func (s *mountSet) addUnnamed(g *autoscaling.Group, home *autoscaling.VolumeHome, target string) {
	if slices.ContainsFunc(*s, func(v Volume) bool { return v.Name == home.Name }) {
		return
	}
	v := Volume{Name: home.Name, Provider: home.Provider, Home: home, Group: g, Path: target, IsUnnamed: true, writes: true}
	if home.Below != "" {
		v = s.placed(v)
	}
	isGivenUp := func(home *autoscaling.VolumeHome) bool { return home.Released || home.Left }
	switch n := s.indexAt(target); {
	case n < 0:
		*s = append(*s, v.withKey())
	case (*s)[n].IsUnnamed && isGivenUp((*s)[n].Home) && !isGivenUp(home):
		(*s)[n] = v.withKey()
	}
}

// placed returns a kept volume with the innermost named one in which its path lies.
func (s mountSet) placed(v Volume) Volume {
	for _, outer := range s {
		within, isInside := strings.CutPrefix(v.Path, outer.Path+"/")
		isInnermost := v.below == "" || len(within) < len(v.within)
		if isInside && isInnermost && !outer.IsUnnamed {
			v.below = outer.Name
			v.within = within
			v.writes = outer.writes
		}
	}
	return v
}

func (s mountSet) withWrittenPaths() mountSet {
	var written []string
	for _, v := range s {
		if v.writes {
			written = append(written, v.Path)
		}
	}
	for n := range s {
		s[n].writtenPaths = written
	}
	return s
}

// IsForeign reports whether the group has only put the name of another namespace's volume into its configuration. If it
// has served with the volume, its launch has checked that it may.
func IsForeign(r fsm.Reader, g *autoscaling.Group, provider, volume, host string) bool {
	namespace := g.Namespace
	if home := r.VolumeHome(provider, volume); home != nil && home.Kept {
		namespace = cmp.Or(home.Mount.Namespace, namespace)
	} else if owner := r.VolumeOwner(provider, volume, host); owner != nil {
		namespace = owner.Namespace
	}
	if namespace == g.Namespace {
		return false
	}
	last := storage.LastServed(r, g)
	if last == nil || last.Host != host {
		return true
	}
	hasMounted, _ := r.ConfigurationVersion(last.Configuration, last.Version).Mounts(volume)
	return !hasMounted
}

// MayKeep reports whether machines of the version, which may be nil, get a volume that the group has kept at the path.
// Unless the group is exclusive, that has to lie in a shared one.
func MayKeep(g *autoscaling.Group, version *autoscaling.ConfigurationVersion, path string) bool {
	if version == nil || !version.Inherits(path) {
		return false
	}
	return g.Exclusive || slices.ContainsFunc(g.SharedVolumes, func(name string) bool {
		outer := version.MountPath(name)
		return outer != "" && strings.HasPrefix(path, outer+"/")
	})
}
