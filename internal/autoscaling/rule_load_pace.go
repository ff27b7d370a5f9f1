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

// WindowInForce returns the window of scale-ins in a group with that launch time.
func (l *LoadRule) WindowInForce(launchTime time.Duration) time.Duration {
	if l.AutoWindow {
		return max(ShortestAutoWindow, min(autoWindowLaunches*launchTime, longestAutoWindow))
	}
	return l.ScaleInWindow
}

// WithFixedPace returns a copy that has DefaultRulePeriod and DefaultScaleInWindow in place of automatic values, as a
// cluster below state level 7 stores it.
func (l *LoadRule) WithFixedPace() *LoadRule {
	return l.KeepingPaceOf(&LoadRule{Period: DefaultRulePeriod, ScaleInWindow: DefaultScaleInWindow})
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
