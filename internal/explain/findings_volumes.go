package explain

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
)

// Kinds of findings about the records of volumes.
const (
	KindVolumeUnused       = "VOLUME_UNUSED"
	KindVolumeOnRentedHost = "VOLUME_ON_RENTED_HOST"
	KindVolumeExistsTwice  = "VOLUME_EXISTS_TWICE"
)

func (f *finder) followedVolumes(g *autoscaling.Group) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	for _, home := range storage.VolumeHomes(f.Reader, g, assess.ConfigurationOf(f.Reader, g)) {
		if f.Host(home.Provider, home.Host).IsBought() {
			f.add(Finding{
				Kind: KindVolumeOnRentedHost, Severity: Warning, Resource: name, Group: name,
				Problem: fmt.Sprintf("group %s keeps %s in volume %s on the rented host %s",
					g.ID, home.Mount.Path, home.Name, home.Host),
				Next: "the data is lost when that host is deleted",
				Advice: fmt.Sprintf("take it to a host of your own with `%s`, or list the path in disposablePaths",
					moveCommand(g, home)),
			})
		}
		if home.Doubt != nil && len(home.Doubt.Copies) > 1 && !storage.IsVolumeTaken(f.Reader, g, home) {
			f.add(secondVolumeFinding(g, home))
		}
	}
}

func moveCommand(g *autoscaling.Group, home *autoscaling.VolumeHome) string {
	return asctl(g.Namespace, "volume", "move", home.Name, "--host", "HOST")
}

func secondVolumeFinding(g *autoscaling.Group, home *autoscaling.VolumeHome) Finding {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	used := home.Doubt.Copies[0]
	other := home.Doubt.Copies[1]
	choice := fmt.Sprintf("scale the group to 0, run `docker volume rm %s` on %s, and scale it up", used.Name, used.Host)
	if other.Name != used.Name {
		choice = fmt.Sprintf("mount %q", other.Name+":"+home.Mount.Path)
	}
	return Finding{
		Kind: KindVolumeExistsTwice, Severity: Error, Resource: name, Group: name,
		Problem: fmt.Sprintf("group %s uses %s, but its data may be in %s", g.ID, describeCopy(used), describeCopy(other)),
		Cause:   fmt.Sprintf("host %s did not respond when the group first started", other.Host),
		Advice: fmt.Sprintf("to use the one on %s, save what was written since, then %s; otherwise remove the one on %[1]s",
			other.Host, choice),
	}
}

func describeCopy(c autoscaling.VolumeCopy) string {
	details := "size unknown"
	if c.SizeBytes >= 0 {
		details = fmt.Sprintf("%.1f MiB", float64(c.SizeBytes)/(1<<20))
	}
	if c.CreateTime != 0 {
		details += ", created " + formatTime(c.CreateTime)
	}
	return fmt.Sprintf("volume %s on host %s (%s)", c.Name, c.Host, details)
}

// unusedVolumes names the recorded volumes that no group mounts any more.
func (f *finder) unusedVolumes(namespace string) {
	var named map[[2]string]bool
	for home := range f.VolumeHomes() {
		own := cmp.Or(home.Mount.Namespace, home.Namespace)
		h := f.Host(home.Provider, home.Host)
		exists := h != nil && home.IsOn(h) && !h.Fenced && admission.VolumeState(f.Reader, home).HasData()
		isInScope := own != "" && cmp.Or(namespace, own) == own
		if !exists || !isInScope || storage.HeirOf(f.Reader, home) != nil {
			continue
		}
		if named == nil {
			named = f.namedVolumes()
		}
		liesInNamed := !home.Left && named[[2]string{home.Provider, home.Below}]
		if named[[2]string{home.Provider, home.Name}] || liesInNamed {
			continue
		}
		found := Finding{
			Kind: KindVolumeUnused, Severity: Notice, Resource: "namespaces/" + own,
			Problem: fmt.Sprintf("no group mounts volume %s on host %s", home.Name, home.Host),
			Advice: fmt.Sprintf("mount it by its name to get the data back, or free the space with `%s`",
				asctl(own, "volume", "delete", home.Name)),
		}
		if home.Mount.Group != "" {
			found.Cause = fmt.Sprintf("group %s had it at %s", home.Mount.Group, home.Mount.Path)
		}
		f.add(found)
	}
}

// namedVolumes returns the provider and the name of each volume in a version that some group uses.
func (f *finder) namedVolumes() map[[2]string]bool {
	versions := map[*autoscaling.ConfigurationVersion]bool{}
	for g := range f.Groups("") {
		versions[assess.ConfigurationOf(f.Reader, g)] = true
		for v := range f.VersionCounts(g.UID) {
			versions[v] = true
		}
	}
	delete(versions, nil)
	named := map[[2]string]bool{}
	for v := range versions {
		for name := range autoscaling.Volumes(v.Template.ProviderConfig) {
			named[[2]string{v.Template.Provider, name}] = true
		}
	}
	return named
}
