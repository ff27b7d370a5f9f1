package moves

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Cancel ends a move that has not copied all the data.
func (m *Move) Cancel(tx *fsm.Tx, caller string) {
	m.giveUp(tx, autoscaling.ActivityCancelled, note.MoveCancelled(caller))
}

func (m *Move) fail(tx *fsm.Tx, why note.Note) { m.giveUp(tx, autoscaling.ActivityFailed, why) }

func (m *Move) giveUp(tx *fsm.Tx, result autoscaling.ActivityStatus, why note.Note) {
	switch {
	case m.IsRestore():
		m.giveUpRestore(tx, why)
		return
	case m.IsCopied():
		m.leaveCleanup(tx, m.Target, autoscaling.CleanupMark)
	case m.Phase == autoscaling.MoveCopying:
		m.discardCopies(tx)
	}
	m.end(tx, result, note.MoveFailed(m.Source, why))
}

// end lets the groups start again.
func (m *Move) end(tx *fsm.Tx, result autoscaling.ActivityStatus, message note.Note) {
	for _, g := range m.Groups(tx.Reader) {
		lifecycle.PutGroup(tx, g) // for a pass
	}
	for _, home := range m.Homes {
		changed := *home
		changed.Move = nil
		if result == autoscaling.ActivitySuccessful {
			changed.Host = m.Target
			changed.Store = m.TargetStore
			changed.Released = false
		}
		tx.PutVolumeHome(&changed)
	}
	m.endActivities(tx, result, message)
}

func (m *Move) endActivities(tx *fsm.Tx, result autoscaling.ActivityStatus, message note.Note) {
	m.changeActivities(tx, func(a *autoscaling.Activity) {
		a.Move.Result = result
		a.Message = message
	})
	for _, id := range m.Activities {
		lifecycle.SettleActivity(tx, id)
	}
}

// Forgotten returns the activities that a restore has brought back without their move.
func Forgotten(r fsm.Reader) (ids []autoscaling.ActivityID) {
	for g := range r.Groups("") {
		for a := range r.RunningActivities(g.UID) {
			if a.AwaitsMove() && Find(r, a.ID) == nil {
				ids = append(ids, a.ID)
			}
		}
	}
	return ids
}

// EndForgotten ends those activities.
func EndForgotten(tx *fsm.Tx) {
	m := Move{VolumeMove: autoscaling.VolumeMove{Activities: Forgotten(tx.Reader)}}
	m.endActivities(tx, autoscaling.ActivityCancelled, note.MoveForgotten())
}
