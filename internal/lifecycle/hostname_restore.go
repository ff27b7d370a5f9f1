package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// restoredHostname returns the host name that the backups give the group, or "". A volume that several have written
// renames no group with a volume of its own, whose data would be lost to it.
func restoredHostname(r fsm.Reader, g *autoscaling.Group, sources []autoscaling.VolumeSource) string {
	if !g.Exclusive {
		return ""
	}
	hasOwn := slices.ContainsFunc(hostnameHomes(r, g, ConfigurationOf(r, g)), func(home *autoscaling.VolumeHome) bool {
		return !g.Shares(home.Name) && home.Hostnames != ""
	})
	var ofOwn, ofShared string
	for _, source := range sources {
		isWriter := source.Writer == g.UID
		switch {
		case isWriter && !g.Shares(source.Volume):
			ofOwn = cmp.Or(ofOwn, hostnameIn(r, g, source.Volume, source.Hostnames))
		case isWriter && len(source.Hostnames.Names()) == 1:
			ofShared = cmp.Or(ofShared, hostnameIn(r, g, source.Volume, source.Hostnames))
		case !hasOwn && mayWrite(r, g, source.Volume):
			ofShared = cmp.Or(ofShared, source.Hostnames.Of(g.ID))
		}
	}
	return cmp.Or(ofOwn, ofShared)
}

// HostnameAfterRestore returns what Hostname will once the backups are restored.
func HostnameAfterRestore(r fsm.Reader, g *autoscaling.Group, sources []autoscaling.VolumeSource) string {
	return cmp.Or(avoidServiceNames(r, g, restoredHostname(r, g, sources)), Hostname(r, g, ConfigurationOf(r, g)))
}

// RestoreHostname gives all volumes of the group its host name in the backups, since a machine has only one.
func RestoreHostname(tx *fsm.Tx, g *autoscaling.Group, sources []autoscaling.VolumeSource) {
	name := restoredHostname(tx.Reader, g, sources)
	if name == "" {
		return
	}
	for _, was := range hostnameHomes(tx.Reader, g, ConfigurationOf(tx.Reader, g)) {
		home := *was
		home.Hostnames = was.Hostnames.With(g.ID, name)
		tx.PutVolumeHome(&home)
	}
}
