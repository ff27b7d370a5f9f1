package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A single-use group with a backlog is never idle, and its instances leave by themselves. So its refresh waits only for
// its own launches, and skips the old instances that may have a task.

// isBetweenWaves reports whether the refresh has no launches of its own to wait for.
func isBetweenWaves(r fsm.Reader, g *autoscaling.Group) bool {
	for a := range r.RunningActivities(g.UID) {
		if a.Kind == autoscaling.Refresh && a.Launching()+a.ToLaunch > 0 {
			return false
		}
	}
	return g.Refresh.Owed == 0 || awaitsSingleUseCanary(g)
}

// awaitsSingleUseCanary reports whether what the refresh owes is its canaries, however much capacity the group has.
func awaitsSingleUseCanary(g *autoscaling.Group) bool {
	return g.SingleUse && g.Refresh.Is(autoscaling.RefreshCanary)
}

// isTakenBack reports whether a rollback withdraws the instance if it is not of the goal. One that hangs would otherwise
// keep its place until its lifetime ends. v is its verdict for a rollback.
func isTakenBack(g *autoscaling.Group, v disruption.Verdict) bool {
	i := v.Instance()
	isOwn := i.State.Counted() && i.Origin != autoscaling.OriginAttached
	return g.Refresh.Is(autoscaling.RefreshRollingBack) && isOwn && v.By(disruption.SingleUse)
}

// addWorking skips an old instance that may have a task. A canary may start beside it.
func (t *RefreshTally) addWorking(i *autoscaling.Instance) {
	t.skipped++
	if i.State == autoscaling.InService && len(t.working) < maxRefreshVictims {
		t.working = append(t.working, i)
	}
}

// awaitsSample reports whether the group may be empty only until its next sample.
func (d *refreshDecision) awaitsSample() bool {
	until := assess.EmptyFrom(d.g)
	if d.now >= until {
		return false
	}
	d.wakeAt(until)
	return true
}

// singleUseCanary launches the canaries beside old instances, or else makes them the group's next launches. Each passes
// by finishing or by staying healthy.
func (d *refreshDecision) singleUseCanary() *RefreshStep {
	tried := d.f.Finished + d.replaced + int32(len(d.canaries))
	hasOnlyTarget := d.remaining+d.skipped == 0 && d.capacity > 0 && d.launching == nil
	if tried == 0 && d.capacity == 0 && d.g.Desired == 0 && !d.awaitsSample() {
		return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshSuccessful, message: note.RefreshNothingServes()}
	}
	missing := min(d.g.RolloutOrDefault().Canaries, d.g.Surge()) - tried
	if missing > 0 && d.launching == nil && d.steady {
		if step := d.wave(slices.Concat(d.victims, d.protected, d.working), missing); step != nil {
			return step
		}
		if d.f.Owed != missing {
			return &RefreshStep{kind: stepOwe, owed: missing, message: describeWave(d.f)}
		}
	}
	if tried > 0 {
		return d.wait()
	}
	if hasOnlyTarget {
		return d.waitWithoutCanary()
	}
	return d.blocked()
}
