package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// A rented host takes its volumes with it, and they get no backups. So an exclusive group with a kept volume starts on
// one only if its selector asks for that, or its data is there already.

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

// MustLeaveRentedHost reports whether a launch of the version may not use a rented host, given what its image declares.
func MustLeaveRentedHost(r fsm.Reader, g autoscaling.Group, v *autoscaling.ConfigurationVersion, paths []string) bool {
	g.DeclaredPaths = &autoscaling.DeclaredPaths{Image: v.Template.Image, Paths: paths}
	return whyKeptOffRented(r, &g, v) != ""
}
