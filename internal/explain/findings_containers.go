package explain

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about what an engine does with a container.
const (
	KindVolumeUnnamed  = "VOLUME_UNNAMED"
	KindCheckNeverRuns = "HEALTHCHECK_NEVER_RUNS"
)

// Remark is what the last listing showed about the container of an instance.
type Remark struct {
	CheckNeverRuns bool
	Unnamed        []UnnamedVolume
}

// UnnamedVolume is a volume whose name no user has chosen.
type UnnamedVolume struct {
	Name  string
	Path  string
	Below string // the volume in which Path lies; "": none
}

// ContainerFindings returns the findings that follow from the remarks. One instance stands for all of its group.
func ContainerFindings(
	r fsm.Reader, groups iter.Seq[*autoscaling.Group], remarks map[autoscaling.InstanceID]Remark,
) []Finding {
	if len(remarks) == 0 {
		return nil
	}
	f := &finder{Reader: r}
	for g := range groups {
		f.unnamedVolumes(g, remarks)
		f.checkNeverRuns(g, remarks)
	}
	return f.found
}

func (f *finder) checkNeverRuns(g *autoscaling.Group, remarks map[autoscaling.InstanceID]Remark) {
	for i := range f.Instances(g.UID) {
		if !remarks[i.ID].CheckNeverRuns {
			continue
		}
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(Finding{
			Kind: KindCheckNeverRuns, Severity: Warning, Resource: name, Group: name,
			Problem: fmt.Sprintf("host %s has never run the HEALTHCHECK of instance %s", i.Host, i.ID),
			Cause:   "Podman runs a HEALTHCHECK only with systemd",
			Next: "the check does not count, and each launch there waits for its timeout; " +
				"run Podman under systemd, or set `healthcheck: false` in providerConfig",
		})
		return
	}
}

func (f *finder) unnamedVolumes(g *autoscaling.Group, remarks map[autoscaling.InstanceID]Remark) {
	said := map[string]bool{} // by path
	for i := range f.Instances(g.UID) {
		for _, v := range remarks[i.ID].Unnamed {
			isMeantToLast := g.Exclusive || v.Below != "" || f.isUndecided(g, i, v.Path)
			if isMeantToLast && !said[v.Path] && f.omitsVolume(i, v.Name) {
				said[v.Path] = true
				f.add(f.unnamedVolume(g, i, v))
			}
		}
	}
}

// isUndecided reports whether a single instance that keeps its image, like a Compose service, says nothing about the path.
func (f *finder) isUndecided(g *autoscaling.Group, i *autoscaling.Instance, path string) bool {
	v := f.ConfigurationVersion(i.Configuration, i.Version)
	return g.Settings().Max == 1 && v != nil && autoscaling.KeepsImage(v.Template.ProviderConfig) && v.Inherits(path)
}

// omitsVolume reports whether the instance has a configuration that does not name the volume.
func (f *finder) omitsVolume(i *autoscaling.Instance, volume string) bool {
	v := f.ConfigurationVersion(i.Configuration, i.Version)
	if v == nil {
		return false
	}
	_, isNamed := autoscaling.Volumes(v.Template.ProviderConfig)[volume]
	return !isNamed
}

func (f *finder) unnamedVolume(g *autoscaling.Group, i *autoscaling.Instance, v UnnamedVolume) Finding {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindVolumeUnnamed, Severity: Warning, Resource: name, Group: name,
		Problem: fmt.Sprintf("group %s writes %s to an unnamed volume on host %s", g.ID, v.Path, i.Host),
		Cause:   fmt.Sprintf("the image declares VOLUME %s; mount a named volume at exactly that path", v.Path),
		Next:    "the unnamed volume is removed with its container, unless an exclusive group has written it",
	}
	if v.Below != "" {
		found.Problem += ", not to volume " + v.Below
	}
	if g.Exclusive {
		found.Severity = Notice // it has a record
		found.Cause = fmt.Sprintf("the image declares VOLUME %s; to name the volume that has the data, add %q to volumes"+
			" (in a Compose file, also declare it with `external: true`)", v.Path, v.Name+":"+v.Path)
		found.Next = "the data is kept across deploys on that host, but a copy of the named volumes does not have it"
	}
	return found
}
