package autoscaling

import "time"

// The pace of a load rule that sets none.
const (
	AutoLoadPeriod = 5 * time.Second
	// The window is autoWindowLaunches launch times: a worker that is quickly replaced need not wait long for a task.
	autoWindowLaunches = 2
	ShortestAutoWindow = 30 * time.Second
	// longestAutoWindow is the longest that an idle worker stays with DefaultScaleInWindow and DefaultRulePeriod.
	longestAutoWindow = DefaultScaleInWindow + DefaultRulePeriod
)

// PeriodInForce returns the time between evaluations.
func (l *LoadRule) PeriodInForce() time.Duration {
	if l.AutoPeriod {
		return AutoLoadPeriod
	}
	return l.Period
}

// IsScaleInCostly reports whether a scale-in may cut a task, or use up launches that the group needs later.
func (s *GroupSpec) IsScaleInCostly() bool { return s.BusyCheck == nil || s.MaxLaunchesPerHour > 0 }

// WindowInForce returns the window of scale-ins in a group with that launch time.
func (l *LoadRule) WindowInForce(launchTime time.Duration, isScaleInCostly bool) time.Duration {
	switch {
	case !l.AutoWindow:
		return l.ScaleInWindow
	case isScaleInCostly:
		return longestAutoWindow
	}
	return max(ShortestAutoWindow, min(autoWindowLaunches*launchTime, longestAutoWindow))
}

// KeepingPaceOf returns a copy that stays with each fixed default of the stored rule, unless it sets another value.
func (l *LoadRule) KeepingPaceOf(stored *LoadRule) *LoadRule {
	next := *l
	if next.AutoPeriod && stored.Period == DefaultRulePeriod {
		next.AutoPeriod = false
		next.Period = stored.Period
	}
	if next.AutoWindow && stored.ScaleInWindow == DefaultScaleInWindow {
		next.AutoWindow = false
		next.ScaleInWindow = stored.ScaleInWindow
	}
	return &next
}
