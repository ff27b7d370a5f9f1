package disruption

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

const (
	// BusyInterval is how often a decision that waits for an idle instance reads the answers.
	BusyInterval = 5 * time.Second
	// BusyFailureLimit is how long a check has to fail before a scale-in takes its instance.
	BusyFailureLimit = 5 * time.Minute
	// idleLifetime is how long an idle answer holds.
	idleLifetime = 2 * BusyInterval
	// FirstAnswerTimeout is how long a scale-in waits for all answers, so that its policies choose among all idle instances.
	FirstAnswerTimeout = 10 * time.Second
)

// Answers returns an instance's last answer to its busy check, and never waits. Reading an answer is what makes the
// leader ask, so a decision reads only those of instances that are to leave. Until the first one arrives, the result has
// only the AskTime. Nil has no answers.
type Answers func(*autoscaling.Instance) autoscaling.BusyAnswer

func (a Answers) of(i *autoscaling.Instance) autoscaling.BusyAnswer {
	if a == nil {
		return autoscaling.BusyAnswer{}
	}
	return a(i)
}

// failuresBesideProgram end a launch whose program may be sound, and at a task.
var failuresBesideProgram = []note.Note{note.ParkingTimedOut("", ""), note.HookDecided("", "", ""), note.HookJobDecided("", "")}

// failedBesideProgram reports whether the failure of the launch says nothing about its program. A step that has timed out
// has waited either for health checks or for a provider.
func failedBesideProgram(i *autoscaling.Instance) bool {
	if i.Unseen() && !i.FailsCheck() {
		return true
	}
	failure := i.Failure()
	if values, _ := failure.Find(note.StepTimedOut("", "", "")); len(values) > 0 {
		step := values[0].String()
		awaitedMachineCheck := step == autoscaling.StepRegister.String() && i.AwaitsMachineCheck()
		return step != autoscaling.StepCheck.String() && !awaitedMachineCheck
	}
	return slices.ContainsFunc(failuresBesideProgram, failure.SameCode)
}

// MayBeBusy reports whether the instance has a busy check, and may have a task that is worth waiting for.
func MayBeBusy(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !canBeAsked(g, i) {
		return false
	}
	wasOnlyCutOff := i.UnhealthySource() == autoscaling.SourceHost && !g.Exclusive // which says nothing about the program
	isBroken := i.Health == autoscaling.HealthUnhealthy && !wasOnlyCutOff
	return !isBroken && !hasFailedLaunch(i)
}

func canBeAsked(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g.BusyCheckOf(i) != nil && !i.ID.IsJob() && i.RunsProgram() && !i.HostLost
}

func hasFailedLaunch(i *autoscaling.Instance) bool {
	return !i.Served && i.Failure() != "" && !failedBesideProgram(i)
}

// IsSuspect reports whether only a health check or its launch speaks against the instance, whose program may still work.
// Nothing waits for it to be idle, but it may finish for as long as it answers busy. In an exclusive group that would
// prolong an outage.
func IsSuspect(g *autoscaling.Group, i *autoscaling.Instance) bool {
	switch {
	case g.Exclusive:
		return false
	case i.Health == autoscaling.HealthUnhealthy:
		return i.UnhealthySource().IsFallible()
	}
	return hasFailedLaunch(i)
}

func isIdle(answer autoscaling.BusyAnswer, now autoscaling.Time) bool {
	return answer.State == autoscaling.Idle && now.Sub(answer.Time) < idleLifetime
}

// IsSilent reports whether the check has failed for BusyFailureLimit.
func IsSilent(answer autoscaling.BusyAnswer) bool {
	return answer.State == autoscaling.BusyUnknown && answer.Time.Sub(answer.Since) >= BusyFailureLimit
}

// awaitIdle applies a cell that waits for the instance to be idle.
func (d Decider) awaitIdle(v Verdict) Verdict {
	if d.isChosen {
		v.Action = Finish
		return v
	}
	switch answer := d.answers.of(v.instance); {
	case isIdle(answer, d.now):
		v.Action = Go
	case v.cause == Reboot:
		return d.bound(v)
	case v.Action == Bounded:
		return d.boundScaleIn(v, answer)
	}
	return v
}

// boundScaleIn ends the wait of a scale-in whose surplus has stayed for max_busy_time, or whose check keeps failing.
func (d Decider) boundScaleIn(v Verdict, answer autoscaling.BusyAnswer) Verdict {
	limit := d.g.AnyBusyCheck().MaxBusyTime
	if since := d.g.BusySurplusSince; since != autoscaling.Never {
		v.End = since.Add(limit)
	}
	switch {
	case answer.State == "" && d.now < answer.AskTime.Add(FirstAnswerTimeout):
		v.AwaitsAnswer = true
	case IsSilent(answer):
		v.Action = Finish
		v.Overruled = note.Because(note.BusyFails(BusyFailureLimit), note.Text(answer.Message))
		v.IsSilent = true
	case v.End != autoscaling.Never && d.now >= v.End:
		v.Action = Finish
		v.Overruled = note.BusyTooLong(limit)
	}
	return v
}

// DescribeBusy names the first of the instances whose unprotected task keeps it from the cause; "": none has one.
// It reads the answers of all.
func (a Answers) DescribeBusy(
	r fsm.Reader, instances iter.Seq[*autoscaling.Instance], cause Cause, now autoscaling.Time,
) (why note.Note) {
	for i := range instances {
		switch v := NewDecider(r, r.Group(i.Group), now, a).Decide(i, cause); {
		case v.MayGo():
		case v.By(Busy):
			why = cmp.Or(why, note.StaysForTask(i.ID))
		case v.By(SingleUse):
			why = cmp.Or(why, note.ReplacedMayWork(i.ID))
		}
	}
	return why
}

// MaxBusyTime returns the limit for an instance that has a busy check. A deploy can raise it for the old version's tasks,
// but not lower it.
func MaxBusyTime(g *autoscaling.Group, i *autoscaling.Instance) time.Duration {
	own := g.BusyCheckOf(i)
	return max(own.MaxBusyTime, cmp.Or(g.BusyCheck, own).MaxBusyTime)
}
