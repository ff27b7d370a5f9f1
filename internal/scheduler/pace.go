package scheduler

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// idleListPause is the time between the listings of a provider with a budget, while its machines do not change.
	idleListPause = 30 * time.Second
	// throttleTimeout is how long listings may be throttled before that counts as an outage, which users are shown.
	throttleTimeout = 10 * time.Minute
	// stuckAttempts is after how many failures a removal counts as stuck. Its pauses are then about idleListPause.
	stuckAttempts = 7
)

// listPause returns the provider's ListPause; 0: it has no budget.
func (o *observer) listPause() time.Duration {
	if pacer, ok := o.compute.(providers.Pacer); ok {
		return pacer.ListPause()
	}
	return 0
}

// isIdle reports whether the provider has a budget, and none of its machines is starting, leaving, missing, coming back
// or about to be judged by a refresh. Removals that are stuck do not count.
func (o *observer) isIdle(v fsm.View) bool {
	if o.listPause() == 0 || len(o.inventory.Missing) > 0 {
		return false
	}
	for g := range v.LiveGroups() {
		changes := !allRest(v.Counts(g.UID)) && !onlyStuckRemovals(v, g.UID, o.t.Now())
		awaitsStarts := v.Counts(g.UID).Unhealthy > 0 && o.t.Now() < assess.ComebackEnd(g)
		needsListings := changes || awaitsStarts || isAboutToBeJudged(g, o.t.Now())
		if needsListings && assess.ProviderOf(v.Reader, g) == o.provider {
			return false
		}
	}
	return true
}

// isAboutToBeJudged reports whether a wait of the group's refresh may end before the next idle listing.
func isAboutToBeJudged(g *autoscaling.Group, now autoscaling.Time) bool {
	if !g.Refresh.Advances() || g.Refresh.FrozenTime != 0 {
		return false
	}
	end := g.RefreshWaitEnd()
	return end != 0 && end <= now.Add(idleListPause)
}

// onlyStuckRemovals reports whether each instance that does not rest waits for another attempt at a stuck removal.
func onlyStuckRemovals(v fsm.View, group autoscaling.UID, now autoscaling.Time) bool {
	c := v.Counts(group)
	if c.InstancesAndJobs() != resting(c)+c.ByState[autoscaling.TerminatingProceed] {
		return false
	}
	for i := range v.Instances(group) {
		isStuck := i.Attempts >= stuckAttempts && now < i.RetryTime
		if i.State == autoscaling.TerminatingProceed && !isStuck {
			return false
		}
	}
	return true
}

func allRest(c fsm.Counts) bool { return c.InstancesAndJobs() == resting(c) }

func resting(c fsm.Counts) int32 {
	return c.ByState[autoscaling.InService] + c.ByState[autoscaling.Standby] + c.ByState[autoscaling.Warmed]
}

// pace sets when the budget allows the host's next listing. It reports whether this one was throttled, and is to be
// repeated without counting as a failure.
func (o *observer) pace(a answer) (repeat bool) {
	h := a.host
	h.allowed = a.began.Add(o.listPause() * time.Duration(len(o.hosts)))
	h.idle = a.began.Add(idleListPause)
	if providers.ClassOf(a.err) != providers.Throttled {
		h.throttled = time.Time{}
		return false
	}
	if asked := a.ended.Add(providers.ThrottlePause(a.err)); asked.After(h.allowed) {
		h.allowed = asked
	}
	if h.throttled.IsZero() {
		h.throttled = a.ended
		o.t.log.Warn("listings are throttled", "provider", o.provider, "error", a.err)
	}
	return a.ended.Sub(h.throttled) < throttleTimeout
}

// maxSlowPause bounds the pause between the listings of a provider that is known to be slow.
const maxSlowPause = time.Minute

// pauseAfter returns the pause that keeps some work to one in share parts of the time. The time of a slow provider is spent
// waiting, and a multiple of it would leave a lost machine unnoticed for a quarter of an hour.
func (o *observer) pauseAfter(took, share time.Duration) time.Duration {
	if extraTime(o.compute) > 0 {
		return min(share*took, maxSlowPause)
	}
	return share * took
}
