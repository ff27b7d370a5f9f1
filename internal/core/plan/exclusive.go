package plan

import (
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// decideExclusive records what a group, above all an exclusive one, hands from one instance to the next.
func (l *look) decideExclusive() {
	group := l.g.UID
	if admission.ReservationDue(l.r, l.g, l.now) {
		l.decide("reservation", func(tx *fsm.Tx) { lifecycle.RecordReservation(tx, group) })
	}
	if storage.HostnameDue(l.r, l.g) {
		l.decide("hostname", func(tx *fsm.Tx) { lifecycle.RecordHostname(tx, group) })
	}
}

// decideBackupStops ends the stops that no backup needs any more.
func (l *look) decideBackupStops(outside Outside) {
	for _, i := range l.stopped {
		end, wake := upkeep.BackupStopDue(l.r, i, l.now, outside.Images)
		if end != nil {
			l.decide("backup stop", end)
		}
		l.wakeAt(wake)
	}
}
