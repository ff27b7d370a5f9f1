package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Every removal passes step STOP, so that is where tasks are kept whole. An instance that may be busy gets only its stop
// signal there, and is killed later, if at all.

// beginStop decides whether the instance may finish, and sets the step's deadline. i is the caller's own copy.
func beginStop(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	limitStop(i, tx.Now())
	allowFinish(tx, g, i)
	i.Deadline = tx.Now().Add(assess.LongestStop(i))
}

func allowFinish(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	if i.Finish() == nil && disruption.MayFinish(tx.Reader, g, i, tx.Now()) {
		limit := disruption.FinishLimit(g, i, assess.StopTimeout(i))
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.Finish = &autoscaling.Finish{Limit: limit} })
		i.MachineRunning = true // also within min_uptime, so that listings notice its end
	}
}

// reserveFinish makes that decision for a launch that skips the step with its lost host, so that MissedStop knows of its
// task. i is the caller's own copy.
func reserveFinish(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	if i.State != autoscaling.TerminatingProceed || !i.HostLost || i.Served {
		return
	}
	i.HostLost = false // as when the host is back
	allowFinish(tx, g, i)
	i.HostLost = true
}

// FinishAfterLateStart lets an instance finish whose start is known only after its removal began. No call of that
// removal has been made: a machine gets one at a time, and none between a lost answer and the next listing. i is the
// caller's own copy.
func FinishAfterLateStart(tx *fsm.Tx, i *autoscaling.Instance) {
	if !assess.LeavesUnstarted(tx.Reader, i) {
		return
	}
	i.MachineRunning = true
	if i.State == autoscaling.TerminatingProceed {
		beginStep(tx, tx.Group(i.Group), i, autoscaling.StepStop)
	}
	PutInstance(tx, i)
}

// yieldToSuccessor keeps an instance whose lost host is back from finishing beside the one that its exclusive group has
// failed over to. i is the caller's own copy.
func yieldToSuccessor(r fsm.Reader, i *autoscaling.Instance) {
	g := r.Group(i.Group)
	hasSuccessor := g.Exclusive && i.State.LeavingForGood() && r.Counts(g.UID).Counted > 0
	mayFinish := i.Finish() != nil || disruption.MayBeBusy(g, i)
	if !hasSuccessor || !mayFinish {
		return
	}
	i.ChangeTrouble(func(t *autoscaling.Trouble) {
		t.ForcedOut = true
		if t.Finish != nil && t.Finish.SignalTime == 0 { // it still gets an ordinary stop
			t.Finish = nil
		}
	})
}

// GiveUpSignal gives an ordinary stop to an instance whose signal has just failed again, once it would have been killed
// after a signal. If that stop fails too, it would only cut a task later, so it needs force. An instance that has
// failed a health check or its launch may be frozen, and waits only for its stop timeout. i is the caller's own copy.
func GiveUpSignal(tx *fsm.Tx, i *autoscaling.Instance, stopFailsToo bool) {
	const leastAttempts = 5
	waited := tx.Now().Sub(i.StateTime)
	if !assess.NeedsSignal(i) || i.Attempts < leastAttempts || waited < assess.StopTimeout(i) {
		return
	}
	if h := tx.Host(i.Provider, i.Host); h != nil && h.IsSilent() { // the signal may work when it is back
		return
	}
	isStopDue := waited >= i.Finish().Limit && !stopFailsToo
	g := tx.Group(i.Group)
	if isStopDue || disruption.IsSuspect(g, i) || disruption.IsForced(tx.Reader, g, i, tx.Now()) {
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.Finish = nil })
	}
}

// RecordSignal starts the time in which the instance may finish. isSent is false if its provider has no separate signal.
func RecordSignal(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, isSent bool) {
	i := LiveInstance(tx, group, id)
	if i == nil || i.Finish() == nil || i.Finish().SignalTime != 0 {
		return
	}
	c := *i
	limit := disruption.DeadlineOf(tx.Reader, i).Limit(tx.Now(), i.Finish().Limit)
	f := autoscaling.Finish{SignalTime: tx.Now(), Limit: limit}
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Finish = &f })
	if c.IsFinishing() { // or it has ended at the signal, and a listing was quicker
		c.StatusReason = note.Signalled(f.KillTime())
		if !isSent {
			c.StatusReason = note.CannotSignal(i.Provider, f.KillTime())
		}
		c.Deadline = tx.Now().Add(assess.LongestStop(&c))
		c.RetryTime = 0
		c.Attempts = 0
		AddTimelineEntry(tx, &c, autoscaling.StepStop, c.StatusReason)
	}
	PutInstance(tx, &c)
}

// ExtendFinish records the later kill of an instance that gains time.
func ExtendFinish(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	g := tx.Group(group)
	i := LiveInstance(tx, group, id)
	if i == nil || !disruption.GainsTime(g, i) {
		return
	}
	c := *i
	f := autoscaling.Finish{SignalTime: i.Finish().SignalTime, Limit: g.BusyCheck.MaxBusyTime}
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Finish = &f })
	c.StatusReason = note.Signalled(f.KillTime())
	if i.StatusReason.SameCode(note.CannotSignal("", "")) {
		c.StatusReason = note.CannotSignal(i.Provider, f.KillTime())
	}
	c.Deadline = f.SignalTime.Add(assess.LongestStop(&c))
	PutInstance(tx, &c)
}

// ForceOut ends the wait for the task of an instance that is leaving already. If it is finishing, its removal becomes one
// of activity a, the caller's own copy, which may be nil.
func ForceOut(tx *fsm.Tx, i *autoscaling.Instance, a *autoscaling.Activity, caller string) {
	c := *i
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.ForcedOut = true })
	c.StatusReason = note.ForcedOutBy(caller)
	if a == nil || !i.IsFinishing() || i.RemovalDeadline() != nil { // the activity of a deadline keeps its instance
		PutInstance(tx, &c)
		return
	}
	c.Leaving = a.ID
	a.Removals++
	addVictim(a, i.ID, c.StatusReason)
	PutInstance(tx, &c)
	countRemoval(tx, i.Leaving)
}
