package disruption

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// IsForced reports whether a caller wants the instance gone regardless of its task.
func IsForced(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if i.RemovalDeadline().HasPassed(now) {
		return true
	}
	return i.IsForcedOut() || g.SkipHooks || drainOf(r, r.Host(i.Provider, i.Host), now) == force
}

// MayFinish reports whether the instance gets only its stop signal at the end of its removal, whatever has caused that.
func MayFinish(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if canBeAsked(g, i) && IsSuspect(g, i) {
		return !IsForced(r, g, i, now)
	}
	if g == nil || holdsOf(r, g, i) == 0 {
		return false
	}
	own := *i // Decide lets its pointer escape, which would move the instance of every step of a lifecycle to the heap
	return Decide(r, g, &own, Request, now).By(Task | SingleUse | Busy)
}

// FinishLimit returns how long an instance that may finish has after its signal. Without a busy check, only a removal
// deadline lets it finish, and bounds that.
func FinishLimit(g *autoscaling.Group, i *autoscaling.Instance, stopTimeout time.Duration) time.Duration {
	if g.BusyCheckOf(i) == nil {
		return autoscaling.MaxRemovalWithin
	}
	return max(MaxBusyTime(g, i), stopTimeout)
}

// GainsTime reports whether the instance has had its signal, and max_busy_time was raised above its limit.
func GainsTime(g *autoscaling.Group, i *autoscaling.Instance) bool {
	awaitsKill := i.IsFinishing() && i.Finish().SignalTime != 0 && !i.IsForcedOut()
	if !awaitsKill || i.RemovalDeadline() != nil {
		return false
	}
	return g.BusyCheck != nil && g.BusyCheck.MaxBusyTime > i.Finish().Limit
}

// LeastSignalPause is the first pause between two shutdowns of a guest. It grows to a quarter of the time since the first.
const LeastSignalPause = 15 * time.Second

// KillDue returns why a finishing instance is killed now, or "" and when to decide again. Only an answer from after the
// stop timeout counts: an earlier one may precede a task that the instance took before its signal.
func KillDue(r fsm.Reader, i *autoscaling.Instance, stopTimeout time.Duration, now autoscaling.Time, answers Answers,
) (note.Note, autoscaling.Time) {
	g := r.Group(i.Group)
	f := i.Finish()
	timeoutEnd := f.SignalTime.Add(stopTimeout)
	firstCheck := min(f.SignalTime.Add(LeastSignalPause), timeoutEnd)
	switch {
	case i.IsForcedOut():
		return note.KilledForced(), 0
	case f.SignalTime == 0:
		return "", 0
	case i.RemovalDeadline().HasPassed(now):
		return note.KilledAtDeadline(), 0
	case now < firstCheck:
		return "", firstCheck
	case now < timeoutEnd:
		answers.of(i) // the checks repeat a guest's shutdown
		return "", timeoutEnd
	case IsForced(r, g, i, now):
		return note.KilledForced(), 0
	case GainsTime(g, i): // ExtendFinish comes first
		return "", 0
	case now >= f.KillTime():
		return note.KilledBusy(f.Limit), 0
	}
	if DeadlineOf(r, i) != nil && g.BusyCheckOf(i) == nil {
		return "", f.KillTime()
	}
	switch answer := answers.of(i); {
	case answer.AskTime < timeoutEnd:
	case isIdle(answer, now):
		return note.KilledIdle(stopTimeout), 0
	case answer.State == autoscaling.BusyUnknown && IsSuspect(g, i):
		return note.KilledAtStop(stopTimeout), 0
	}
	return "", f.KillTime()
}
