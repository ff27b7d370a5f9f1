package disruption

import (
	"math/bits"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// Verdict is the decision about one instance for one cause. The zero Verdict lets no instance go.
type Verdict struct {
	Action Action // a caller that changes it cannot make the instance go
	// End is when the strictest hold or its bound ends; Never: that is not known. A protection may be renewed before.
	End autoscaling.Time
	// AwaitsAnswer is set for the moment in which a scale-in lacks the first answer of the busy check.
	AwaitsAnswer bool
	// Overruled is why a scale-in no longer waits for the instance to be idle.
	Overruled note.Note
	// IsSilent is set if that is because its check keeps failing.
	IsSilent bool

	instance  *autoscaling.Instance
	mayGo     bool
	cause     Cause
	strictest Hold
	holds     Hold // that the cause minds
}

// MayGo reports whether the instance's removal may begin.
func (v Verdict) MayGo() bool { return v.mayGo }

// Instance returns the instance that the verdict is about.
func (v Verdict) Instance() *autoscaling.Instance { return v.instance }

// By reports whether the instance has one of the holds, and the cause minds it.
func (v Verdict) By(holds Hold) bool { return v.holds&holds != 0 }

// ByProtection reports whether the instance has to stay, and has a protection of any kind that the cause minds.
func (v Verdict) ByProtection() bool { return !v.mayGo && v.By(protections) }

// Decide returns the verdict about an instance that has been chosen, or whose answer does not matter: if it has a busy
// check, it may finish.
func Decide(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, cause Cause, now autoscaling.Time) Verdict {
	return Decider{r: r, g: g, now: now, isChosen: true}.Decide(i, cause)
}

// Confirm is Decide for the writer.
func Confirm(tx *fsm.Tx, i *autoscaling.Instance, cause Cause) Verdict {
	return Decide(tx.Reader, tx.Group(i.Group), i, cause, tx.Now())
}

// Decider decides about instances of one group that have yet to be chosen, so it also waits for their answers,
// and for the maintenance window.
type Decider struct {
	r        fsm.Reader
	g        *autoscaling.Group
	now      autoscaling.Time
	answers  Answers
	opening  autoscaling.Time // from when the maintenance window is open; Never if the instance is chosen
	isChosen bool
}

// NewDecider starts the decisions of one pass. Without answers, no instance with a busy check is idle.
func NewDecider(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, answers Answers) Decider {
	return Decider{r: r, g: g, now: now, answers: answers, opening: g.MaintenanceWindow.OpenFrom(now)}
}

// Decide returns the verdict of the instance's strictest hold, and among equals of the one that is known to end last.
func (d Decider) Decide(i *autoscaling.Instance, cause Cause) Verdict {
	holds := holdsOf(d.r, d.g, i)
	if d.now < d.opening {
		holds |= Window
	}
	if holds == 0 {
		return Verdict{instance: i, mayGo: true}
	}
	strictest := Verdict{instance: i}
	cause = d.narrow(i, cause)
	var minded Hold
	for column, action := range policy[cause] {
		hold := Hold(1) << column
		if holds&hold == 0 || action == Go {
			continue
		}
		v := d.apply(Verdict{Action: action, instance: i, cause: cause, strictest: hold})
		if v.Action != Go {
			minded |= hold
		}
		endsLater := v.Action == strictest.Action && strictest.End != autoscaling.Never && v.End > strictest.End
		if v.Action > strictest.Action || endsLater {
			strictest = v
		}
	}
	strictest.holds = minded
	strictest.mayGo = strictest.Action <= Finish
	return strictest
}

// apply returns what the action of one cell means now.
func (d Decider) apply(v Verdict) Verdict {
	if i := v.instance; v.strictest&(Job|Task|StaleTask) != 0 {
		v.End = max(i.ProtectedUntil, i.SelfProtectedUntil, i.JobsUntil())
	}
	switch {
	case v.strictest == Window:
		v.End = d.opening
	case v.cause == Drain && v.strictest&protections != 0:
		v.End = autoscaling.Earliest(v.End, d.forceTime(v.instance))
	case v.strictest == Busy && v.Action > Finish:
		return d.awaitIdle(v)
	case v.Action == Bounded:
		return d.bound(v)
	}
	return v
}

// forceTime returns when the drain of the instance's host is forced, or Never.
func (d Decider) forceTime(i *autoscaling.Instance) autoscaling.Time {
	if h := d.r.Host(i.Provider, i.Host); h != nil && h.Drain != nil && h.Drain.Force {
		return h.Drain.Deadline
	}
	return autoscaling.Never
}

// bound gives the wait its end, and lets the instance go after that.
func (d Decider) bound(v Verdict) Verdict {
	i := v.instance
	start := i.CreateTime
	switch v.cause {
	case Reboot:
		start = d.r.Host(i.Provider, i.Host).Drain.StartTime
	case hostRemoval:
		start = d.r.Host(i.Provider, i.Host).Drain.Deadline
	}
	switch {
	case v.cause == deadline:
		v.End = DeadlineOf(d.r, i).DrainTime
	case v.strictest == Busy:
		v.End = start.Add(MaxBusyTime(d.g, i))
	case v.strictest == SingleUse:
		v.End = start.Add(d.g.MaxInstanceLifetime)
	default:
		v.End = start.Add(autoscaling.MaxProtection)
	}
	if d.now >= v.End {
		v.Action = Go
	}
	return v
}

// Opening returns from when the maintenance window lets the cause begin. That is not after now if it does.
func (d Decider) Opening(cause Cause) autoscaling.Time {
	if policy[cause][bits.TrailingZeros8(uint8(Window))] == Go {
		return d.now
	}
	return d.opening
}

// Expiry returns from when an instance whose lifetime ends at the time is replaced for its age, as far as is known now.
func (d Decider) Expiry(lifetimeEnd autoscaling.Time) autoscaling.Time {
	if lifetimeEnd == autoscaling.Never {
		return autoscaling.Never
	}
	return max(lifetimeEnd, d.Opening(Age))
}

// IsExpired reports whether the instance is in service, and its replacement for age may begin.
func (d Decider) IsExpired(i *autoscaling.Instance) bool {
	return i.State == autoscaling.InService && i.LifetimeUntil != autoscaling.Never && d.now >= d.Expiry(i.LifetimeUntil)
}

// Drains reports whether the instance's host is being drained, and no protection keeps it there. h may be nil.
func Drains(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host, i *autoscaling.Instance, now autoscaling.Time) bool {
	return h != nil && h.Drain != nil && !Decide(r, g, i, Drain, now).ByProtection()
}
