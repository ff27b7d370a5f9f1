package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Recommendation is the capacity that a continuous rule asks for, with its arithmetic.
type Recommendation struct {
	Rule  string  `cbor:"1,keyasint,omitempty"` // its id
	Value float64 `cbor:"2,keyasint"`           // of the metric
	// Load is the total over all instances, Forecast the total that is expected one launch time ahead, and Reserve what
	// is added to that. All three have the metric's unit.
	Load     float64 `cbor:"3,keyasint"`
	Forecast float64 `cbor:"4,keyasint"`
	Reserve  float64 `cbor:"5,keyasint"`
	Capacity int32   `cbor:"6,keyasint,omitempty"`
}

// Decision is why continuous rules changed desired.
type Decision struct {
	Recommendations []Recommendation `cbor:"1,keyasint,omitempty"`
	Winner          string           `cbor:"2,keyasint,omitempty"` // id of the rule
	Clamp           string           `cbor:"3,keyasint,omitempty"` // the bound that limited it, such as MAX_SIZE
	// IsOverloaded is set if requests were queueing in the balancers.
	IsOverloaded bool `cbor:"4,keyasint,omitempty"`
	// NewestFail is set if the instances of the last scale-out fail more than the others. A scale-in takes them first.
	NewestFail bool `cbor:"5,keyasint,omitempty"`
}

// RuleState is what a continuous rule does.
type RuleState string

// The states of a continuous rule.
const (
	RuleTracking  RuleState = "TRACKING"
	RuleBlind     RuleState = "BLIND" // it has no data
	RuleHeld      RuleState = "HELD"  // it would change desired, and something prevents that
	RuleObserving RuleState = "OBSERVING"
)

// RuleStatus is the latest evaluation of a continuous rule. It is in the leader's memory, not in the state.
type RuleStatus struct {
	Recommendation
	Time       Time
	State      RuleState
	Since      Time // when this leader first saw State
	LaunchTime time.Duration
	Reason     note.Note // the arithmetic, or why the rule is blind or held
	Wins       bool      // its recommendation sets the capacity
	Belief     note.Note // of a latency rule, with its grounds
	Target     float64   // that a latency rule has learned
	DemandSize int32     // the capacity that the balancers' queue asks for; 0: none
	// RequestTarget is set if requests have queued while the rule's CPU was low. It is a target for
	// requests_per_target that would see that load.
	RequestTarget float64
}
