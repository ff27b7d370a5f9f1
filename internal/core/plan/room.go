package plan

import (
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// decideRoom adds two decisions: to remove instances so that the group's launches fit on the hosts, and to remove the group's own
// instances from overfull hosts.
func (l *look) decideRoom(outside Outside) {
	group, answers := l.g.UID, outside.Answers
	wait := l.upkeep.RoomWait(&l.refresh)
	due, wake := upkeep.RoomDue(l.r, l.g, l.now, wait, l.answers)
	if due {
		l.decide("room", func(tx *fsm.Tx) { upkeep.MakeRoom(tx, group, wait, answers) })
	}
	l.wakeAt(wake)
	due, wake = upkeep.RelieveDue(l.r, l.g, l.now, l.answers)
	if due {
		l.decide("overfull", func(tx *fsm.Tx) { upkeep.Relieve(tx, group, answers) })
	}
	l.wakeAt(wake)
}
