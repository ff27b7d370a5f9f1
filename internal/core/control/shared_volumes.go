package control

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// checkSharedVolumes refuses to list a volume that another namespace has, and volumes that are in use on different
// hosts. A group of the same namespace that does not list one yet is no reason: one apply changes them in turn.
func checkSharedVolumes(r fsm.Reader, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	isNew := func(name string) bool { return !old.Shares(name) || old.Configuration.ID == "" }
	if !slices.ContainsFunc(g.SharedVolumes, isNew) {
		return nil
	}
	v, _ := assess.NamedVersion(r, g)
	if v == nil {
		return nil
	}
	var firstVolume, firstHost string
	for _, name := range g.SharedVolumes {
		if home := r.VolumeHome(v.Template.Provider, name); home != nil {
			rival := storage.RivalOf(r, g, home)
			if rival != nil && rival.Namespace != g.Namespace && rival.State != autoscaling.GroupDeleting {
				return autoscaling.Refusal(autoscaling.InUse, note.VolumeOfOtherNamespace(name))
			}
		}
		for _, host := range admission.HostsOfSharedVolume(r, g, v.Template.Provider, name) {
			switch {
			case firstHost == "":
				firstVolume = name
				firstHost = host
			case firstVolume == name:
				return autoscaling.Errorf(autoscaling.WrongState,
					"group %s cannot share volume %s: hosts %s and %s each have a copy of it in use; "+
						"first stop the instances on all hosts but the one whose data you want to keep",
					g.ID, name, firstHost, host)
			case firstHost != host:
				return autoscaling.Errorf(autoscaling.WrongState,
					"group %s cannot share both volume %s on host %s and volume %s on host %s: first move the data "+
						"of one with `asctl volume move`",
					g.ID, firstVolume, firstHost, name, host)
			}
		}
	}
	return nil
}

// checkSharersHaveLeft refuses a release that would have no effect. On a silent host it takes effect with the fence.
func checkSharersHaveLeft(r fsm.Reader, home *autoscaling.VolumeHome) error {
	sharers := storage.SharersOnHost(r, home, "")
	if len(sharers) == 0 || r.Host(home.Provider, home.Host).IsSilent() {
		return nil
	}
	var ids []string
	for _, g := range sharers {
		ids = append(ids, g.ID)
	}
	slices.Sort(ids)
	return autoscaling.Errorf(autoscaling.WrongState,
		"volume %s is shared, and its groups can only move together: first scale to 0 those that run on host %s (%s)",
		home.Name, home.Host, strings.Join(ids, ", "))
}
