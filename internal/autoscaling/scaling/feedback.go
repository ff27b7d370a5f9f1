package scaling

import (
	"math"
	"time"
)

const (
	// Below idleShare of the target a metric is too low to feed its own growth, and may well be constant: at night.
	idleShare = 0.5
	// A metric has moved if it changes by half of what the added instances should lower it by, or by movedShare.
	movedShare = 0.1
	// Requests have risen if they exceed risenFactor times the former rate by risenRate a second.
	risenFactor = 1.2
	risenRate   = 0.5
	// After longestStartup, more CPU for the same requests is a more expensive version, or work that no pool counts.
	longestStartup = 2 * time.Minute
)

// response checks that a metric below its target falls when instances are added. If it does not, each instance looks
// like more load, and the reserve for that load asks for the next instance.
type response struct {
	value, serving float64 // when the rule asked for growth; 0: nothing is being checked
	isProven       bool    // growth has lowered the metric before
}

// see ends the check when the metric moves or the group shrinks.
func (p *response) see(o *Observation, isChecked bool) {
	expected := 1 - p.serving/max(o.Serving, p.serving+1)
	hasMoved := math.Abs(o.Value-p.value) > min(expected/2, movedShare)*p.value
	if hasMoved && o.Value < p.value && o.Serving > p.serving {
		p.isProven = true
	}
	if hasMoved || !isChecked || o.Serving < p.serving {
		p.value, p.serving = 0, 0
	}
}

// isStalled reports whether the group has grown without an effect on the metric.
func (p *response) isStalled(o *Observation) bool { return p.serving > 0 && o.Serving > p.serving }

// startup tells the CPU that programs use to start from the CPU that requests need.
type startup struct {
	requests   float64 // their average of a minute, before all instances warmed up
	load       float64 // the last one before that
	warmingFor time.Duration
}

// explains reports whether all instances warm up, and get no more requests than their predecessors.
func (s *startup) explains(o *Observation, period time.Duration) bool {
	if !o.Warming {
		s.warmingFor, s.load = 0, o.Value*o.Serving
		s.requests += (o.Requests - s.requests) * gain(period, time.Minute)
		return false
	}
	s.warmingFor += period
	hasRisen := o.Requests > risenFactor*s.requests+risenRate
	isOverdue := s.warmingFor > longestStartup
	return o.CountsRequests && !hasRisen && !isOverdue
}
