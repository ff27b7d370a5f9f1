package autoscaling

import "time"

// Rule determines the capacity of its group: a triggered one when it is executed, a continuous one at all times.
// It has the settings of exactly one kind.
type Rule struct {
	Meta
	Group    UID         `cbor:"10,keyasint,omitempty"`
	Disabled bool        `cbor:"11,keyasint,omitempty"`
	Simple   *SimpleRule `cbor:"12,keyasint,omitempty"`

	Step           *StepRule     `cbor:"13,keyasint,omitempty"`
	TargetTracking *TrackingRule `cbor:"14,keyasint,omitempty"`
	Load           *LoadRule     `cbor:"15,keyasint,omitempty"`
	Window         *WindowRule   `cbor:"16,keyasint,omitempty"`

	// These are for continuous rules only.

	Spare      int32         `cbor:"17,keyasint,omitempty"` // added to the recommendation
	MaxScaleIn *ScaleInLimit `cbor:"18,keyasint,omitempty"` // nil: no limit
	WhenBlind  *BlindPolicy  `cbor:"19,keyasint,omitempty"` // nil: HOLD
	Observes   bool          `cbor:"20,keyasint,omitempty"` // it recommends and changes nothing

	// Resets counts how often the rule was told to forget. What it has learned under a lower count is void.
	Resets int64 `cbor:"21,keyasint,omitempty"`
	// IgnoresQueue is from_queue: false. See ScalesFromQueue.
	IgnoresQueue bool `cbor:"22,keyasint,omitempty"`
}

// AdjustmentType is the meaning of a rule's number.
type AdjustmentType string

const (
	ChangeInCapacity        AdjustmentType = "CHANGE_IN_CAPACITY"
	PercentChangeInCapacity AdjustmentType = "PERCENT_CHANGE_IN_CAPACITY"
	ExactCapacity           AdjustmentType = "EXACT_CAPACITY"
	ExactPercent            AdjustmentType = "EXACT_PERCENT"
)

// Rounding determines how a fraction of an instance is rounded.
type Rounding string

const (
	RoundDefault Rounding = "DEFAULT" // above 1 floored, between 0 and 1 is 1, mirrored for negatives
	RoundNearest Rounding = "NEAREST" // half away from zero
)

// SimpleRule makes one adjustment.
type SimpleRule struct {
	AdjustmentType         AdjustmentType `cbor:"1,keyasint,omitempty"`
	Adjustment             int32          `cbor:"2,keyasint,omitempty"`
	MinAdjustmentMagnitude int32          `cbor:"3,keyasint,omitempty"`
	Cooldown               *time.Duration `cbor:"4,keyasint,omitempty"` // nil: the group's
	Rounding               Rounding       `cbor:"5,keyasint,omitempty"`
}

// ValidateSimpleRule checks an adjustment. The names of its fields get the prefix.
func ValidateSimpleRule(prefix string, s *SimpleRule) error {
	if err := first(
		checkOneOf(prefix+"adjustment_type", s.AdjustmentType,
			ChangeInCapacity, PercentChangeInCapacity, ExactCapacity, ExactPercent),
		checkRange(prefix+"adjustment", s.Adjustment, -MaxSize, MaxSize),
		checkRange(prefix+"min_adjustment_magnitude", s.MinAdjustmentMagnitude, 0, MaxSize),
		checkOneOf(prefix+"rounding", s.Rounding, "", RoundDefault, RoundNearest),
	); err != nil {
		return err
	}
	exact := s.AdjustmentType == ExactCapacity || s.AdjustmentType == ExactPercent
	if exact && s.Adjustment < 0 {
		return FieldErrorf(prefix+"adjustment", "must not be negative with %s, but is %d", s.AdjustmentType, s.Adjustment)
	}
	if exact && s.MinAdjustmentMagnitude != 0 {
		return FieldErrorf(prefix+"min_adjustment_magnitude", "must be 0 with %s, which sets a size instead of changing it",
			s.AdjustmentType)
	}
	if s.Cooldown != nil {
		return checkRange(prefix+"cooldown", *s.Cooldown, 0, maxDuration)
	}
	return nil
}
