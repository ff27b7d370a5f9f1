package moves

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// maxFailures bounds the attempts at a phase.
const maxFailures = 3

// Report is what the hosts have answered. It gets the move as the transaction has it.
type Report func(*fsm.Tx, *Move)

// Advance makes the change that is due, or else applies the report, which may be nil. It does nothing if the move has
// left the phase in which it was read.
func (m *Move) Advance(tx *fsm.Tx, report Report) {
	current := Find(tx.Reader, m.ID())
	if current == nil || current.Phase != m.Phase {
		return
	}
	switch change := current.Due(tx.Reader, tx.Now()); {
	case change != nil:
		change(tx)
	case report != nil:
		report(tx, current)
	}
}

// IdleDeadline returns until when the move waits for idle instances. The other half of its time is for their stop.
func (m *Move) IdleDeadline() autoscaling.Time { return m.StartTime.Add(stopTimeout / 2) }

// Waits reports what the move waits for.
func Waits(why note.Note) Report {
	return func(tx *fsm.Tx, m *Move) { m.changeActivities(tx, func(a *autoscaling.Activity) { a.Message = why }) }
}

// Content is what a move has to copy.
type Content struct {
	Volumes   []string
	Namesakes []string // those whose name the target has in use
	SizeBytes int64
}

// Checked reports that nothing on the hosts stands in the way.
func Checked(c Content) Report {
	return func(tx *fsm.Tx, m *Move) {
		m.Volumes = c.Volumes
		m.SizeBytes = c.SizeBytes
		m.addHomes(tx.Reader)
		for _, name := range c.Volumes {
			m.own(tx, name, m.sourceOf(name))
			m.own(tx, name, m.Target)
		}
		for _, name := range c.Namesakes {
			backup := name + m.BackupSuffix()
			m.own(tx, backup, m.Target)
			remark := note.MoveBacksUp(m.Target, name, backup)
			if m.IsRestore() {
				remark = note.RestoreKeepsOld(name, backup, m.Target)
			}
			lifecycle.NoteOnActivity(tx, m.ID(), remark)
		}
		m.stop(tx)
	}
}

// own gives a host's volume the owner that it has on the source, before it exists: no other tenant may find it unowned.
func (m *Move) own(tx *fsm.Tx, name, host string) {
	a := tx.Activity(m.ID())
	owner := autoscaling.VolumeOwner{Provider: m.Provider, Name: name, Namespace: a.Namespace, Group: a.GroupID}
	if recorded := tx.VolumeOwner(m.Provider, name, m.sourceOf(name)); recorded != nil && m.isOwnedBy(recorded) {
		owner = *recorded
	}
	owner.Host = host
	owner.Cleanup = ""
	tx.PutVolumeOwner(&owner)
}

// sourceOf returns the host that has a volume before the move. For one that a restore creates, that is the target.
func (m *Move) sourceOf(name string) string {
	for _, home := range m.Homes {
		if home.Name == name && home.Store != "" {
			return home.Host
		}
	}
	return cmp.Or(m.Source, m.Target)
}

// isOwnedBy reports false for another namespace that had a volume of the name before a restore.
func (m *Move) isOwnedBy(owner *autoscaling.VolumeOwner) bool {
	return !m.IsRestore() || owner.Namespace == m.namespace()
}

// Progressed reports how much of the present attempt is copied.
func Progressed(bytes int64) Report {
	return func(tx *fsm.Tx, m *Move) {
		m.changeActivities(tx, func(a *autoscaling.Activity) {
			a.Message = m.describeCopy(bytes)
			if m.SizeBytes > 0 {
				a.Message = m.describeCopy(min(bytes, m.SizeBytes)) // the stream also has the files' headers
				a.Move.Percent = int32(min(99, 100*bytes/m.SizeBytes))
			}
		})
	}
}

// Copied reports that the target has all the data.
func Copied(tx *fsm.Tx, m *Move) { m.enter(tx, autoscaling.MoveSwitching, note.MoveSwitches(m.Target)) }

// Switched reports that the target's copies have no mark.
func Switched(isSourceMarked bool) Report {
	return func(tx *fsm.Tx, m *Move) {
		m.addHomes(tx.Reader)
		if !isSourceMarked {
			m.leaveCleanup(tx, m.Source, autoscaling.CleanupMark)
		}
		m.end(tx, autoscaling.ActivitySuccessful, note.MoveSucceeded(m.names(), m.Target, m.Source))
	}
}

// Reverted reports that the source's copies have no mark, or that a restore's volumes have their old data.
func Reverted(tx *fsm.Tx, m *Move) { m.fail(tx, m.Problem) }

// Outdated reports that a container writes on the source. The copy lacks that, even if the container stops.
func Outdated(tx *fsm.Tx, m *Move) { Failed(note.MoveMeetsUser(m.names(), m.Source), true)(tx, m) }

// needsSource reports whether the source is still there, and may have newer data than the target.
func (m *Move) needsSource(r fsm.Reader) bool {
	return m.Problem.SameCode(note.MoveMeetsUser("", "")) && m.host(r, m.Source) != nil
}

// Failed reports that an attempt has failed. Once both hosts have the data, the move turns to the other one, and so ends
// as soon as either works.
func Failed(why note.Note, wouldRecur bool) Report {
	return func(tx *fsm.Tx, m *Move) {
		m.Failures++
		needsTarget := m.IsRestore() && m.IsCopied()
		switch {
		case !wouldRecur && m.Failures < maxFailures, m.needsSource(tx.Reader), needsTarget:
			m.put(tx)
			m.changeActivities(tx, func(a *autoscaling.Activity) { a.Message = note.MoveRetries(why) })
		case m.Phase == autoscaling.MoveSwitching:
			m.Problem = why
			m.enter(tx, autoscaling.MoveReverting, note.MoveSwitches(m.Source))
		case m.Phase == autoscaling.MoveReverting:
			m.Problem = ""
			Copied(tx, m)
		default:
			m.fail(tx, why)
		}
	}
}
