package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// MaxRemovalWithin is how far ahead the deadline of a removal may be.
const MaxRemovalWithin = 48 * time.Hour

// RemovalDeadline is the request that an instance be gone by a time, as before a cloud takes its machine away.
// Nothing takes it back. Its times pass for the machine whether or not a node leads, so no outage postpones them.
type RemovalDeadline struct {
	Time Time `cbor:"1,keyasint,omitempty" time:"given"`
	// DrainTime is when the instance leaves service at the latest. For a rented host, it is when its drain is forced.
	DrainTime   Time `cbor:"2,keyasint,omitempty" time:"given"`
	RequestTime Time `cbor:"3,keyasint,omitempty" time:"since"`
	// Activity lasts until the instance is final, even if another one removes it.
	Activity ActivityID `cbor:"4,keyasint,omitempty"`
	Why      note.Note  `cbor:"5,keyasint,omitempty"`
	// SelfRequests counts the instances in a row, up to this one, that have asked for their own removal.
	// It is 0 if another caller has asked.
	SelfRequests int32 `cbor:"6,keyasint,omitempty"`
}

// RemovalDeadline returns nil unless the instance has to be gone by a time.
func (i *Instance) RemovalDeadline() *RemovalDeadline { return i.trouble().RemovalDeadline }

// HasPassed reports whether there is a deadline, and it has come. d may be nil.
func (d *RemovalDeadline) HasPassed(now Time) bool { return d != nil && now >= d.Time }

// Limit shortens a wait that starts at the time, so that it ends by the deadline. d may be nil.
func (d *RemovalDeadline) Limit(start Time, wait time.Duration) time.Duration {
	if d == nil {
		return wait
	}
	return min(wait, max(0, d.Time.Sub(start)))
}

// ValidateRemovalWithin checks the time until the deadline of a removal.
func ValidateRemovalWithin(within time.Duration) error {
	return checkRange("within", within, time.Second, MaxRemovalWithin)
}
