package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// A kept volume is one that an image declares and no configuration names. An exclusive group mounts it again in each new
// instance, so it may hold a database. A rented host is a machine of a host group. When AS deletes it, its volumes are
// lost, and they have no backups. So a group with a kept volume starts on a rented host only if the user asks for that, by a
// host selector that matches none of the user's own hosts, or if the volume's data is on a rented host already.

// whyKeptOffRented returns why the version's kept volumes rule out rented hosts, or "".
func whyKeptOffRented(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) note.Note {
	if !g.Exclusive {
		return ""
	}
	paths := g.KnownDataPaths(v)
	for _, home := range storage.InheritedHomes(r, g, v) {
		h := r.Host(home.Provider, home.Host)
		if h.IsBought() && VolumeState(r, home).HasData() && canStayOn(r, g, v, h) {
			return ""
		}
		paths = append(paths, home.Mount.Path)
	}
	kept := slices.IndexFunc(paths, v.Inherits)
	if kept < 0 || selectsOnlyRented(r, v) {
		return ""
	}
	return note.KeepsDataOffRented(paths[kept])
}

func selectsOnlyRented(r fsm.Reader, v *autoscaling.ConfigurationVersion) bool {
	for h := range r.Hosts(v.Template.Provider) {
		if !h.IsBought() && h.HasLabels(v.Template.HostSelector) {
			return false
		}
	}
	return len(v.Template.HostSelector) > 0
}

// MustLeaveRentedHost reports whether a launch that was placed on a rented host may not start there after all. paths are the
// volumes that the version's image declares, which may be unknown until the host's engine has been asked.
func MustLeaveRentedHost(r fsm.Reader, g autoscaling.Group, v *autoscaling.ConfigurationVersion, paths []string) bool {
	g.DeclaredPaths = &autoscaling.DeclaredPaths{Image: v.Template.Image, Paths: paths}
	return whyKeptOffRented(r, &g, v) != ""
}
