package control

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// checkSharedVolumes refuses to list a volume that another namespace has, or of which several copies are in use. A
// group of the same namespace that does not list it yet is no reason: one apply changes them one after the other.
func checkSharedVolumes(r fsm.Reader, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	if len(g.SharedVolumes) == 0 {
		return nil
	}
	v, _ := lifecycle.NamedVersion(r, g)
	if v == nil {
		return nil
	}
	for _, name := range g.SharedVolumes {
		if old.Shares(name) && old.Configuration.ID != "" {
			continue
		}
		if home := r.VolumeHome(v.Template.Provider, name); home != nil {
			rival := lifecycle.RivalOf(r, g, home)
			if rival != nil && rival.Namespace != g.Namespace && rival.State != autoscaling.GroupDeleting {
				return autoscaling.Refusal(autoscaling.InUse, note.VolumeOfOtherNamespace(name))
			}
		}
		if hosts := lifecycle.HostsOfSharedVolume(r, g, v.Template.Provider, name); len(hosts) > 1 {
			return autoscaling.Errorf(autoscaling.WrongState,
				"group %s cannot share volume %s: hosts %s and %s each have a copy of it in use; "+
					"first stop the instances on all hosts but the one whose data you want to keep",
				g.ID, name, hosts[0], hosts[1])
		}
	}
	return nil
}

// checkSharersHaveLeft refuses a release that would have no effect. On a silent host it takes effect with the fence.
func checkSharersHaveLeft(r fsm.Reader, home *autoscaling.VolumeHome) error {
	sharers := lifecycle.SharersOnHost(r, home, "")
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
