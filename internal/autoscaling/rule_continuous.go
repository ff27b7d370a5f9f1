package autoscaling

import "time"

// Defaults of continuous rules. Records have them filled in.
const (
	DefaultHeadroom      = 3.0
	DefaultRulePeriod    = 15 * time.Second
	DefaultScaleInWindow = time.Minute
	DefaultIdleAfter     = 5 * time.Minute
)

// DefaultLaunchTime is the launch time of a group that has not launched yet.
const DefaultLaunchTime = time.Minute

// TrackingRule keeps a metric of each instance below Target.
type TrackingRule struct {
	Metric     Metric  `cbor:"1,keyasint,omitempty"`
	Target     float64 `cbor:"2,keyasint"`
	Predictive bool    `cbor:"3,keyasint,omitempty"`
	// Headroom is how many measured shortfalls of the forecast are kept in reserve.
	Headroom float64 `cbor:"4,keyasint"`
	// Ceiling is the value at which the metric saturates. 0: 100 for the CPU of instances with an allotment, else none.
	Ceiling        float64       `cbor:"5,keyasint"`
	Period         time.Duration `cbor:"6,keyasint,omitempty"`
	ScaleInWindow  time.Duration `cbor:"7,keyasint,omitempty"`
	DisableScaleIn bool          `cbor:"8,keyasint,omitempty"`
	// TimeZone is that of the clocks which the load follows. "": UTC.
	TimeZone string `cbor:"9,keyasint,omitempty"`
	// Latency is set in place of Target.
	Latency *LatencyObjective `cbor:"10,keyasint,omitempty"`
}

// LoadRule keeps one instance for each PerInstance of a total, such as the length of a queue.
type LoadRule struct {
	Metric        Metric        `cbor:"1,keyasint,omitempty"`
	PerInstance   float64       `cbor:"2,keyasint"`
	Period        time.Duration `cbor:"3,keyasint,omitempty"`
	ScaleInWindow time.Duration `cbor:"4,keyasint,omitempty"`
	// IdleAfter is how long the metric must be 0 before the recommendation is.
	IdleAfter time.Duration `cbor:"5,keyasint,omitempty"`
	// Failed and Ended are queries for CounterSource, or both empty. They count tasks, and only refreshes use them.
	Failed string `cbor:"6,keyasint,omitempty" text:"lines"`
	Ended  string `cbor:"7,keyasint,omitempty" text:"lines"`
	// These are set if the caller has left the field to AS. Period or ScaleInWindow is then 0.
	AutoPeriod bool `cbor:"8,keyasint,omitempty"`
	AutoWindow bool `cbor:"9,keyasint,omitempty"`
}

// WindowRule keeps at least Capacity for Duration from each time of Cron.
type WindowRule struct {
	Cron     string        `cbor:"1,keyasint,omitempty"`
	TimeZone string        `cbor:"2,keyasint,omitempty"`
	Duration time.Duration `cbor:"3,keyasint,omitempty"`
	Capacity int32         `cbor:"4,keyasint,omitempty"`
}

// ScaleInLimit bounds what leaves within Window. It has Count or Percent.
type ScaleInLimit struct {
	Count   int32         `cbor:"1,keyasint,omitempty"`
	Percent int32         `cbor:"2,keyasint,omitempty"`
	Window  time.Duration `cbor:"3,keyasint,omitempty"`
}

// BlindPolicy is what a rule recommends once it has had no data for After.
type BlindPolicy struct {
	Policy   BlindAction   `cbor:"1,keyasint,omitempty"`
	Capacity int32         `cbor:"2,keyasint,omitempty"` // with FALLBACK
	After    time.Duration `cbor:"3,keyasint,omitempty"`
}

// BlindAction is the policy of a rule without data. None makes a group smaller.
type BlindAction string

// The policies of a rule without data.
const (
	BlindHold     BlindAction = "HOLD"
	BlindFallback BlindAction = "FALLBACK"
	BlindMax      BlindAction = "MAX"
)

// IsContinuous reports whether the rule recommends a capacity at all times, and is never executed.
func (r *Rule) IsContinuous() bool {
	return r.TargetTracking != nil || r.Load != nil || r.Window != nil
}

// IsActive reports whether the rule is continuous and its recommendation counts.
func (r *Rule) IsActive() bool { return r.IsContinuous() && !r.Disabled && !r.Observes }

// Measures returns the metric of a continuous rule and its period; nil if the rule has none.
func (r *Rule) Measures() (*Metric, time.Duration) {
	switch {
	case r.TargetTracking != nil:
		return &r.TargetTracking.Metric, r.TargetTracking.Period
	case r.Load != nil:
		return &r.Load.Metric, r.Load.PeriodInForce()
	}
	return nil, 0
}
