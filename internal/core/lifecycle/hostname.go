package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// RecordHostname gives the group's volumes the host name of the instance that has served last, unless they have one.
func RecordHostname(tx *fsm.Tx, group autoscaling.UID) {
	if g := tx.Group(group); g != nil {
		putHomes(tx, storage.RenamedHomes(tx.Reader, g, storage.LastServed(tx.Reader, g)))
	}
}

// RestoreHostname gives all volumes of the group its host name in the backups, since a machine has only one.
func RestoreHostname(tx *fsm.Tx, g *autoscaling.Group, sources []autoscaling.VolumeSource) {
	name, _ := storage.RestoredHostname(tx.Reader, g, sources)
	if name == "" {
		return
	}
	for _, was := range storage.HostnameHomes(tx.Reader, g, assess.ConfigurationOf(tx.Reader, g)) {
		tx.PutVolumeHome(storage.WithHostname(tx.Reader, g, was, name))
	}
}

// leaveHostname makes a group that is being deleted the predecessor of the next writer of its volumes.
func leaveHostname(tx *fsm.Tx, g *autoscaling.Group) {
	for _, was := range storage.HostnameHomes(tx.Reader, g, assess.ConfigurationOf(tx.Reader, g)) {
		if home := storage.WithHostname(tx.Reader, g, was, was.Hostnames.Of(g.ID)); *home != *was {
			tx.PutVolumeHome(home)
		}
	}
}
