package autoscaling

import "time"

// YoungDemand is the time in which a demand size may still turn out to be a burst. No host is rented for it until then.
const YoungDemand = 30 * time.Second

// DemandSize is the capacity that a group's queue has last asked for, with its grounds. The leader stores it when it
// decides, and not for each sample. Its successor continues from it.
type DemandSize struct {
	// Size is the most that the queue asks for. It was decided at Time, and falls from Hold after that.
	Size float64       `cbor:"1,keyasint,omitempty"`
	Time Time          `cbor:"2,keyasint,omitempty" time:"since"`
	Hold time.Duration `cbor:"3,keyasint,omitempty"`

	// Arrivals requests a second came then, and each of Serving units of capacity completed Rate.
	Arrivals float64 `cbor:"4,keyasint,omitempty"`
	Serving  float64 `cbor:"5,keyasint,omitempty"`
	Rate     float64 `cbor:"6,keyasint,omitempty"`

	// IsOnTrial is set until it is known whether growth beyond Serving pays.
	IsOnTrial bool `cbor:"7,keyasint,omitempty"`
	// While growth has not paid, GrownTo units of capacity completed GrownCompleted requests a second. 0 otherwise.
	GrownTo        float64 `cbor:"8,keyasint,omitempty"`
	GrownCompleted float64 `cbor:"9,keyasint,omitempty"`

	// The queue began to raise the desired capacity from RaisedFrom at RaiseTime.
	RaisedFrom int32 `cbor:"10,keyasint,omitempty"`
	RaiseTime  Time  `cbor:"11,keyasint,omitempty" time:"since"`

	// IsSlower is set if the group completed less than usually arrives, so that Rate is not its normal one.
	IsSlower bool `cbor:"12,keyasint,omitempty"`
	// Backlog is the number of waiting requests that Size is for, until they are gone.
	Backlog float64 `cbor:"13,keyasint,omitempty"`
}

// IsYoung reports whether the demand size, which may be nil, has raised the desired capacity within YoungDemand.
func (d *DemandSize) IsYoung(now Time) bool {
	return d != nil && d.RaiseTime != Never && now.Sub(d.RaiseTime) < YoungDemand
}

// DidNotHelp reports whether the demand size, which may be nil, waits because growth has not paid.
func (d *DemandSize) DidNotHelp() bool { return d != nil && d.GrownTo > 0 }
