package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// RecordWarmed records parked machines that the cluster launched for the group as instances of its warm pool, up to the
// pool's size.
func RecordWarmed(tx *fsm.Tx, group autoscaling.UID, machines []ListedMachine) {
	g := *tx.Group(group)
	v, free := ConfigurationOf(tx.Reader, &g), int(RoomInWarmPool(tx.Reader, &g))
	if v == nil || g.State == autoscaling.GroupDeleting {
		return
	}
	var taken []ListedMachine
	for _, m := range machines {
		if m.Provider == v.Template.Provider && len(taken) < free {
			taken = append(taken, m)
		}
	}
	if len(taken) == 0 {
		return
	}
	a := OpenWarmActivity(tx, &g, note.MachinesNewer(note.Machines(len(taken))))
	recordFirstUse(tx, &g, v)
	PutGroup(tx, &g)
	l := launcher{tx: tx, group: &g, activity: a, version: v}
	for _, m := range taken {
		i := l.instanceOf(m)
		i.Warm = true
		EnterStateUncounted(tx, &g, i, autoscaling.Warmed, note.MachineNewer())
		a.Launches++
		a.LaunchesDone++
	}
	PutActivity(tx, a)
	SettleActivity(tx, a.ID)
}
