package scaling

import "time"

// aheadShortfalls is the margin for growth that earlier days do not show, in shortfalls of the forecast.
const aheadShortfalls = 1.5

// Expected returns the capacity that the active predictive rules may ask for within the lead time, at most max size.
// It is 0 if none has a forecast. Calling it changes no decision.
func (s *Scaler) Expected(lead time.Duration) (capacity int32) {
	if lead <= 0 || s.fleet.Hold != "" {
		return 0
	}
	for _, r := range s.rules {
		if !r.looksAhead() {
			continue
		}
		expected := r.expected(s.fleet.LaunchTime, lead)
		if r.followsVisitors() {
			expected = min(expected, s.canary.ceiling())
		}
		capacity = max(capacity, expected)
	}
	return min(capacity, s.fleet.Max)
}

// looksAhead reports whether the rule has a forecast, and would follow it.
func (r *ruleState) looksAhead() bool {
	isPredictive := r.rule.TargetTracking != nil && r.rule.TargetTracking.Predictive
	return isPredictive && !r.rule.Observes && r.sight >= sightPartial && r.tracking.brake == brakeNone
}

// expected adds to the rule's need the rise of earlier days, and a margin once the shortfall is measured.
func (r *ruleState) expected(launchTime, lead time.Duration) int32 {
	f, need := r.tracking.forecaster, r.forecast+r.reserve
	line := f.ahead // a copy, since reading moves it
	from, knowsFrom := line.at(&f.days, r.time.Add(min(launchTime, longestHorizon)))
	to, knowsTo := line.at(&f.days, r.time.Add(min(launchTime+lead, longestHorizon)))
	if knowsFrom && knowsTo {
		need += max(0, to-from)
	}
	if f.scored >= guessFor {
		need += aheadShortfalls * r.tracking.shortfall
	}
	return r.withSpare(need / r.settings().Target)
}
