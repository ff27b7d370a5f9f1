package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// VolumeWarnings returns what a group with these settings and this version, which may be nil, does not get of the
// volumes that it had last. Both may be newer than the state.
func VolumeWarnings(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (warnings []string) {
	if v == nil {
		return nil
	}
	for home := range r.VolumesMountedBy(g.Namespace, g.ID) {
		isNamed, _ := v.Mounts(home.Name)
		liesInNamed, _ := v.Mounts(home.Below)
		had := fmt.Sprintf("volume %s at %s", home.Name, home.Mount.Path)
		var warning string
		switch {
		case isNamed, home.Left:
			continue
		case !v.Inherits(home.Mount.Path):
			warning = "no longer mounts " + had
		case liesInNamed, g.Exclusive && home.Kept:
			continue
		case g.Exclusive:
			warning = "no longer names " + had + ", and gets it only if its image declares that path"
		default:
			warning = "is not exclusive, so its next instances do not get " + had
		}
		warnings = append(warnings, fmt.Sprintf("group %s %s; the data stays on host %s", g.ID, warning, home.Host))
	}
	for _, home := range writtenWithoutMount(r, g) {
		if isNamed, _ := v.Mounts(home.Name); !isNamed {
			warnings = append(warnings,
				fmt.Sprintf("group %s no longer mounts volume %s; the data stays on host %s", g.ID, home.Name, home.Host))
		}
	}
	for _, name := range g.FollowedVolumes(v) {
		state := admission.VolumeState(r, r.VolumeHome(v.Template.Provider, name))
		isNew := state == volumes.Unrecorded || state == volumes.Reserved
		if doubt := storage.DoubtOfNewVolume(r, v.Template.Provider); isNew && doubt != nil {
			warnings = append(warnings, fmt.Sprintf("host %s does not respond: if it has volume %s, group %s may start "+
				"with an empty one", strings.Join(doubt.Hosts, " or "), name, g.ID))
		}
	}
	if where, move := splitVolumes(r, g, v); move != "" {
		warnings = append(warnings, fmt.Sprintf(
			"group %s cannot start while %s: cancel its refresh if one runs, and run `%s`", g.ID, where, move))
	}
	return warnings
}

// writtenWithoutMount returns the named volumes that the group writes, or wrote last, and whose records have no Mount
// of it. The engines record one only for an exclusive group.
func writtenWithoutMount(r fsm.Reader, changed *autoscaling.Group) (homes []*autoscaling.VolumeHome) {
	g := r.GroupByID(changed.Namespace, changed.ID)
	if g == nil || !g.FollowsVolumes() {
		return nil
	}
	hasNotServed := func(i *autoscaling.Instance) bool { return !i.Served }
	writers := slices.DeleteFunc(slices.Collect(r.Instances(g.UID)), hasNotServed)
	if last := storage.LastServed(r, g); last != nil {
		writers = append(writers, last)
	}
	for _, i := range writers {
		for _, name := range r.ConfigurationVersion(i.Configuration, i.Version).WritableVolumes() {
			home := r.VolumeHome(i.Provider, name)
			if !admission.VolumeState(r, home).HasData() {
				continue
			}
			hasMount := home.Mount.Namespace == g.Namespace && home.Mount.Group == g.ID && !home.Left
			if !hasMount && !slices.Contains(homes, home) {
				homes = append(homes, home)
			}
		}
	}
	return homes
}

// splitVolumes returns where two volumes of the version are, if their hosts differ, and the command that joins them.
func splitVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (where, move string) {
	var first *autoscaling.VolumeHome
	for _, volume := range storage.FollowedVolumes(r, g, v, "") {
		home := volume.Home
		switch {
		case volume.State != volumes.Bound:
		case cmp.Or(home.Namespace, home.Mount.Namespace) != g.Namespace:
		case first == nil:
			first = home
		case volume.Inherited && home.Mount == first.Mount: // the user has to choose one of them
		case home.Host != first.Host:
			where = fmt.Sprintf("volume %s is on host %s and volume %s on host %s",
				first.Name, first.Host, home.Name, home.Host)
			if first.Mount.Group == g.ID && !first.Left { // perhaps no group follows the other one yet, as a move needs
				return where, asctl(g.Namespace, "volume", "move", first.Name, "--host", home.Host)
			}
			return where, asctl(g.Namespace, "volume", "move", home.Name, "--host", first.Host)
		}
	}
	return "", ""
}

// DrainWarnings returns which volume keeps the group on a host that is being drained, or which it leaves there.
func DrainWarnings(r fsm.Reader, g *autoscaling.Group, provider, host string) (warnings []string) {
	if why := VolumeBlocker(r, g, provider, host); why != "" {
		if h := r.Host(provider, host); h != nil && h.Drain != nil && h.Drain.ForReboot {
			return nil // the caller expects that
		}
		return []string{fmt.Sprintf("group %s stays: %s", g.ID, why)}
	}
	v := assess.ConfigurationOf(r, g)
	for _, home := range storage.VolumeHomes(r, g, v) {
		if home.Provider == provider && home.Host == host && admission.VolumeState(r, home).HasData() {
			warnings = append(warnings,
				fmt.Sprintf("group %s moves without the data of volume %s, which stays behind", g.ID, home.Name))
		}
	}
	if _, own := r.HostUse(g.UID, provider, host); own.Instances > 0 && !g.FollowsVolumes() {
		for _, name := range v.WritableVolumes() {
			warnings = append(warnings,
				fmt.Sprintf("group %s is not exclusive, and moves without the data of volume %s", g.ID, name))
		}
	}
	return warnings
}

// describeHolding returns why a volume keeps its group on a host, and the ways out.
func describeHolding(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) string {
	why := note.VolumeStays(home.Name, home.Host).String()
	if h := r.Host(home.Provider, home.Host); h == nil || h.IsSilent() {
		return why
	}
	return fmt.Sprintf("%s; `%s` takes the data along", why, moveCommand(g, home))
}
