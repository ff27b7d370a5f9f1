package inspect

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// recoverHostname returns the fact that gives the records a host name which only the engine knows, as in a new cluster
// on old hosts; or nil. The launch waits if several names may be its own.
func (l *launchCheck) recoverHostname() plan.Fact {
	if l.m.Action != plan.Ensure || l.i.ID.IsJob() {
		return nil
	}
	homes := storage.HomesWithoutHostname(l.Reader, l.group, l.version)
	name := l.listedHostname(homes)
	if name == "" {
		if why := storage.HostnameDoubt(l.Reader, l.group, l.version); why != "" {
			return l.wait(why)
		}
		return nil
	}
	return l.whileDue(func(tx *fsm.Tx, _ *autoscaling.Instance) {
		for _, was := range homes {
			next := *was
			next.Hostnames = was.Hostnames.With(l.group.ID, name)
			recordChange{was, &next}.write(tx)
		}
	})
}

// listedHostname prefers the group's own name. Another group's counts as after a rename, unless the volume is shared.
func (l *launchCheck) listedHostname(homes []*autoscaling.VolumeHome) (name string) {
	for _, home := range homes {
		volume := l.here[home.Name]
		if volume == nil {
			continue
		}
		for _, used := range volume.Hostnames {
			if used.Group == l.resource() {
				return used.Name
			}
			if !l.group.Shares(home.Name) {
				name = cmp.Or(name, used.Name)
			}
		}
	}
	return name
}

// takeHostname gives the record of a discovered volume the name of the machine that writes it. The record would otherwise
// get that of the last instance in service, whose image may not have had the volume.
func (s *survey) takeHostname(home *autoscaling.VolumeHome, g *autoscaling.Group, v *providers.Volume) {
	if home.Hostnames != "" {
		return
	}
	for _, user := range v.Users {
		if i := s.Instance(g.UID, autoscaling.InstanceID(user.Instance)); i != nil && !i.ID.IsJob() && assess.IsStaying(i) {
			home.Hostnames = home.Hostnames.With(g.ID, storage.OwnHostname(s.Reader, g, i, user.MachineID))
			return
		}
	}
	if n := slices.IndexFunc(v.Hostnames, func(used providers.VolumeHostname) bool { return used.Group == v.LastMount.Group }); n >= 0 {
		home.Hostnames = home.Hostnames.With(g.ID, v.Hostnames[n].Name)
	}
}
