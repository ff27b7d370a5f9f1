package assess

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A worker may be in the middle of a task when its instance is removed. So that the task is not lost, an instance that may be
// busy is not stopped at step STOP: it gets only its stop signal, and is then "finishing" until its program exits or Finish.Limit
// has passed. A forced removal does not wait. A busy check is the group's way to ask an instance whether it has a task. This file
// has the bounds of that wait, and the questions about workers that depend on it.

// LeavesUnstarted reports whether the instance leaves before the start of its program was recorded, and could be busy with
// a task if its machine turns out to run.
func LeavesUnstarted(r fsm.Reader, i *autoscaling.Instance) bool {
	if !i.State.LeavingForGood() || i.RunsProgram() || i.Stopped || LeavesAlive(i) {
		return false
	}
	running := *i
	running.MachineRunning = true
	return disruption.MayBeBusy(r.Group(i.Group), &running)
}

// LongestStop returns the time limit of step STOP. A finishing instance gets a new one at its signal, with the time for its task.
func LongestStop(i *autoscaling.Instance) time.Duration {
	if f := i.Finish(); f != nil && f.SignalTime != 0 {
		return f.Limit + StopTimeout(i) + StopPatience
	}
	return StopTimeout(i) + StopPatience
}

// LongestTask returns how long an instance of the group may stay for its task: the longest protection, and then the longest
// max_busy_time of the group or of a version that has kept its own settings.
func LongestTask(g *autoscaling.Group) time.Duration {
	var longest time.Duration
	if g.BusyCheck != nil {
		longest = g.BusyCheck.MaxBusyTime
	}
	for _, kept := range g.Kept {
		if check := kept.Settings.BusyCheck; check != nil {
			longest = max(longest, check.MaxBusyTime)
		}
	}
	return autoscaling.MaxProtection + longest
}

// HasTasksToFinish reports whether an instance on the drained host may still end its task, or a hook's job in it.
func HasTasksToFinish(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time) bool {
	for i := range r.InstancesOnHost(h.Provider, h.ID) {
		g := r.Group(i.Group)
		hasWork := disruption.MayFinish(r, g, i, now) || staysForHookJob(i, now)
		mayFinish := i.State.LeavingForGood() && hasWork && !disruption.IsForced(r, g, i, now)
		if mayFinish || disruption.OutlastsForce(r, h, i, now) {
			return true
		}
	}
	return false
}

// NeedsSignal reports whether a finishing instance has yet to get its stop signal.
func NeedsSignal(i *autoscaling.Instance) bool {
	return i.IsFinishing() && i.Finish().SignalTime == 0 && !i.IsForcedOut()
}

// RunsTasks reports whether the group has told AS that its instances work on tasks.
func RunsTasks(g *autoscaling.Group) bool { return g.BusyCheck != nil || g.SingleUse }

// AwaitsReboot reports whether the host is drained for a reboot and the group runs workers (a busy check and no balancer).
// Such workers do not start on the host, even if their volume is there: they would take tasks until the host goes down.
func AwaitsReboot(g *autoscaling.Group, h *autoscaling.Host) bool {
	isWorker := g.BusyCheck != nil && len(g.Balancers) == 0
	return isWorker && h.Drain != nil && h.Drain.ForReboot
}

// WatchesWorkers reports whether the leader asks the group's busy check by itself: the group has a command or HTTP
// check, and an active load rule. g may be nil.
func WatchesWorkers(r fsm.Reader, g *autoscaling.Group) bool {
	if g == nil || !g.AnyBusyCheck().IsAsked() {
		return false
	}
	for rule := range r.Rules(g.UID) {
		if rule.Load != nil && rule.IsActive() {
			return true
		}
	}
	return false
}

// LeavingFor returns the time since the instance became unhealthy or its removal began, whichever was first, or 0.
func LeavingFor(r fsm.Reader, id autoscaling.InstanceID, now autoscaling.Time) time.Duration {
	i := r.FindInstance(id)
	if i == nil {
		return 0
	}
	since := cmp.Or(i.UnhealthySince(), now)
	if removal := r.Activity(i.Leaving); removal != nil {
		since = min(since, removal.StartTime, i.StateTime) // a forced removal replaces the activity
	}
	return max(0, now.Sub(since))
}
