package autoscaling

import (
	"maps"
	"slices"
	"time"
)

// Slot is the resolution of what rules remember. Slots start at its multiples since the Unix epoch.
const Slot = 5 * time.Minute

// LearnedSlots is how many slots a predictive rule needs: 7 days and the neighbors of the oldest slot.
const LearnedSlots = int(7*24*time.Hour/Slot) + 4

// Learned is the state of a predictive rule at the end of a slot. With its LearnedSlots it is all that another leader
// needs to continue. Loads have the metric's unit, so they do not depend on the target.
type Learned struct {
	// Metric is the Fingerprint of the metric. What was learned from another one is void, and so are its slots.
	Metric uint64 `cbor:"1,keyasint,omitempty"`
	// Start is that of the slot. If time is set back, the rule drops the slots that are then in the future.
	Start Time `cbor:"2,keyasint,omitempty" time:"history"`
	// Observed is for how long the rule has seen load, and Scored for how long it has compared forecasts with it.
	Observed time.Duration `cbor:"3,keyasint,omitempty"`
	Scored   time.Duration `cbor:"4,keyasint,omitempty"`
	// Averages are those of the load over 1, 5 and 30 minutes, and that of the profile over 30 minutes.
	Averages []float64 `cbor:"5,keyasint,omitempty"`
	// Recent and Usual are the mean squares of the forecast's shortfall over an hour and over a day.
	Recent float64 `cbor:"6,keyasint"`
	Usual  float64 `cbor:"7,keyasint"`
	// Products is the lower triangle of A, by rows, and Moments is b in the normal equations A × Weights = b.
	Products []float64 `cbor:"8,keyasint,omitempty"`
	Moments  []float64 `cbor:"9,keyasint,omitempty"`
	Weights  []float64 `cbor:"10,keyasint,omitempty"`
	// Outage is zero unless the rule takes a fall of its load for one. It is also written between slots.
	Outage Outage `cbor:"11,keyasint,omitempty"`
}

// Outage is a sudden fall of the load, far below what is usual at that time of day.
type Outage struct {
	// Since is its start. If time is set back before that, the rule drops the outage.
	Since Time `cbor:"1,keyasint,omitempty" time:"history"`
	// Load is that before the fall.
	Load float64 `cbor:"2,keyasint,omitempty"`
}

// LearnedSlot is what a predictive rule saw in one slot, in the metric's unit.
type LearnedSlot struct {
	Load      float32 // the mean of the total
	Shortfall float32 // the root mean square of what the load exceeded the forecast by
}

// Fingerprint is equal for equal metrics, on every node and in every version.
func (m Metric) Fingerprint() uint64 {
	const end = "\x00"
	parts := []string{m.Source, end, m.Namespace, end, m.Name, end, string(m.Statistic), end, m.Query, end}
	for _, key := range slices.Sorted(maps.Keys(m.Dimensions)) {
		parts = append(parts, key, end, m.Dimensions[key], end)
	}
	for _, in := range m.Inputs {
		parts = append(parts, in.ID, end, in.Group, end, in.Source, end, in.Name, end, in.Query, end, string(in.Statistic), end)
	}
	if m.Formula != "" {
		parts = append(parts, m.Formula)
	}
	return StableHash(parts...)
}
