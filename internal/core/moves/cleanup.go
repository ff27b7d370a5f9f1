package moves

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func (m *Move) leaveCleanup(tx *fsm.Tx, host string, cleanup autoscaling.VolumeCleanup) {
	for _, name := range m.Volumes {
		setCleanup(tx, tx.VolumeOwner(m.Provider, name, host), cleanup)
	}
}

func (m *Move) discardCopies(tx *fsm.Tx) {
	m.leaveCleanup(tx, m.Target, autoscaling.CleanupDiscard)
	for _, name := range m.Volumes {
		setCleanup(tx, tx.VolumeOwner(m.Provider, name+m.BackupSuffix(), m.Target), autoscaling.CleanupDiscard)
	}
}

func setCleanup(tx *fsm.Tx, owner *autoscaling.VolumeOwner, cleanup autoscaling.VolumeCleanup) {
	if owner != nil {
		changed := *owner
		changed.Cleanup = cleanup
		tx.PutVolumeOwner(&changed)
	}
}

// Cleanups returns the copies that ended moves have left on the cluster's hosts.
func Cleanups(r fsm.Reader) (due []*autoscaling.VolumeOwner) {
	for owner := range r.VolumeOwners() {
		if owner.Cleanup != "" && r.Host(owner.Provider, owner.Host) != nil {
			due = append(due, owner)
		}
	}
	return due
}

// IsHomeAgain reports whether a group has returned to the copy since, as after a release. It must get no mark then.
func IsHomeAgain(r fsm.Reader, owner *autoscaling.VolumeOwner) bool {
	home := r.VolumeHome(owner.Provider, owner.Name)
	return home != nil && home.Host == owner.Host
}

// RecordCleanup records that the host has done it.
func RecordCleanup(tx *fsm.Tx, done *autoscaling.VolumeOwner) {
	setCleanup(tx, tx.VolumeOwner(done.Provider, done.Name, done.Host), "")
}
