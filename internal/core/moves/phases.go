package moves

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// stopTimeout is how long after the start of a move its instances must have stopped. Hooks may hold them.
const stopTimeout = time.Hour

// Begin records a proposed move, which needs a group, and returns its first activity.
func (m *Move) Begin(tx *fsm.Tx, trigger autoscaling.Trigger, caller string) *autoscaling.Activity {
	cause := note.MoveRequested(caller, m.names(), m.Source, m.Target)
	if m.IsRestore() {
		cause = note.VolumeRestoreRequested(caller, m.names(), m.Target)
		lifecycle.RecheckLaunches(tx, m.namespace())
	}
	for _, g := range m.Groups(tx.Reader) {
		a := lifecycle.OpenActivity(tx, g, autoscaling.Activity{
			Kind: autoscaling.MoveVolume, Trigger: trigger, From: g.Desired, To: g.Desired, Cause: cause,
		})
		m.Activities = append(m.Activities, a.ID)
	}
	m.StartTime = tx.Now()
	m.enter(tx, autoscaling.MoveChecking, note.MoveChecks())
	return tx.Activity(m.ID())
}

// OtherGroups returns the full names of the namespace's groups whose activities Begin has opened after this one. Unlike
// the move's record, those outlast the move.
func OtherGroups(r fsm.Reader, first *autoscaling.Activity) (names []string) {
	for id := first.ID + 1; first.Kind == autoscaling.MoveVolume; id++ {
		a := r.Activity(id)
		if a == nil || a.StartTime != first.StartTime || a.Cause != first.Cause {
			break
		}
		if a.Namespace == first.Namespace {
			names = append(names, autoscaling.GroupResource(a.Namespace, a.GroupID))
		}
	}
	return names
}

func (m *Move) enter(tx *fsm.Tx, phase autoscaling.MovePhase, message note.Note) {
	m.Phase = phase
	m.Failures = 0
	m.put(tx)
	m.changeActivities(tx, func(a *autoscaling.Activity) { a.Message = message })
}

// Due returns the change that follows from the state alone, or nil. It is for a transaction on that very state.
func (m *Move) Due(r fsm.Reader, now autoscaling.Time) func(*fsm.Tx) {
	if why := m.failure(r, now); why != "" {
		return func(tx *fsm.Tx) { m.fail(tx, why) }
	}
	if m.Phase == autoscaling.MoveStopping && m.unstopped(r) == nil {
		return func(tx *fsm.Tx) { m.enter(tx, autoscaling.MoveCopying, m.describeCopy(0)) }
	}
	return nil
}

// failure returns why the move cannot go on, or "".
func (m *Move) failure(r fsm.Reader, now autoscaling.Time) note.Note {
	if m.IsCopied() {
		if m.host(r, m.Source) == nil && m.host(r, m.Target) == nil {
			return note.MoveHostGone(m.Target)
		}
		return ""
	}
	if slices.ContainsFunc(m.Activities, func(id autoscaling.ActivityID) bool { return r.Activity(id) == nil }) {
		return note.MoveForgotten()
	}
	if why := m.Obstacle(r); why != "" {
		return why
	}
	i := m.unstopped(r)
	if i == nil || m.Phase == autoscaling.MoveChecking {
		return ""
	}
	if f := i.Finish(); f != nil && now.Sub(i.StateTime) < f.Limit+stopTimeout { // its task has a limit of its own
		return ""
	}
	staysInService := !i.ID.IsJob() && assess.IsStaying(i) // as after a hook's ROLLBACK
	if staysInService || m.isOverdue(i, now) {
		return note.MoveNotStopped(i.ID, r.Group(i.Group).ID)
	}
	return ""
}

// isOverdue reports whether the instance or job should have stopped. The jobs of hooks have timeouts of their own.
func (m *Move) isOverdue(i *autoscaling.Instance, now autoscaling.Time) bool {
	since := m.StartTime
	if i.ID.IsJob() && i.Job.Hook != nil {
		since = max(since, i.StateTime)
	}
	for _, w := range i.Waits {
		if w.Job != nil {
			since = max(since, w.EndTime)
		}
	}
	return assess.NextJobWait(i) < 0 && now.Sub(since) > stopTimeout
}

// unstopped returns an instance or a job of the groups that may have a machine with the old data, or nil.
func (m *Move) unstopped(r fsm.Reader) *autoscaling.Instance {
	for _, g := range m.Groups(r) {
		for i := range r.InstancesAndJobs(g.UID) {
			if i.Provider == m.Provider && m.awaits(r, i) {
				return i
			}
		}
	}
	return nil
}

func (m *Move) awaits(r fsm.Reader, i *autoscaling.Instance) bool {
	if !m.IsRestore() {
		return i.Host == m.Source
	}
	h := r.Host(i.Provider, i.Host)
	return h != nil && !h.Fenced && !m.spares(i)
}

// spares reports whether the launch waits for a restore, and goes on afterwards. Beside the old data, an instance may
// have passed its check already.
func (m *Move) spares(i *autoscaling.Instance) bool {
	isHeld := i.ID.IsJob() || !m.isInPlace()
	return m.IsRestore() && assess.AwaitsMachine(i) && isHeld
}

// stop removes the groups' instances. The groups launch others by themselves once the move has ended.
func (m *Move) stop(tx *fsm.Tx) {
	m.enter(tx, autoscaling.MoveStopping, note.MoveStops())
	for _, id := range m.Activities {
		a := *tx.Activity(id)
		for _, i := range slices.DeleteFunc(slices.Collect(tx.Instances(a.Group)), m.spares) {
			v := disruption.Confirm(tx, tx.Instance(a.Group, i.ID), disruption.Restore)
			lifecycle.BeginRemoval(tx, tx.Group(a.Group), v, &a, a.Cause)
		}
		lifecycle.PutActivity(tx, &a)
		lifecycle.EndInspections(tx, a.Group)
	}
}

func (m *Move) describeCopy(bytes int64) note.Note {
	return note.MoveCopies(int(bytes>>20), int(m.SizeBytes>>20))
}
