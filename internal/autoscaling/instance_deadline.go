package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// MaxRemovalWithin is how far ahead the deadline of a removal may be.
const MaxRemovalWithin = 48 * time.Hour

// RemovalDeadline is a caller's request that an instance be gone by Time, as before a cloud takes its machine away. The
// instance leaves service by DrainTime, so that it can stop in order, and is killed if it still runs at Time. The request
// cannot be withdrawn. The cloud does not wait for AS, so neither time is postponed by a period in which the cluster had no
// leader.
type RemovalDeadline struct {
	Time Time `cbor:"1,keyasint,omitempty" time:"given"`
	// DrainTime is when the instance leaves service at the latest. For a rented host, it is when its drain is forced.
	DrainTime   Time `cbor:"2,keyasint,omitempty" time:"given"`
	RequestTime Time `cbor:"3,keyasint,omitempty" time:"since"`
	// Activity is the request's entry in the group's history. It lasts until the instance has ended, even if another activity
	// removes the instance.
	Activity ActivityID `cbor:"4,keyasint,omitempty"`
	Why      note.Note  `cbor:"5,keyasint,omitempty"`
	// SelfRequests counts the successive instances, up to this one, that have asked for their own removal. From 2 on, the group
	// delays its launches, so that it does not replace instances in a fast loop. It is 0 if another caller has asked.
	SelfRequests int32 `cbor:"6,keyasint,omitempty"`
}

// RemovalDeadline returns nil unless the instance has to be gone by a time.
func (i *Instance) RemovalDeadline() *RemovalDeadline { return i.trouble().RemovalDeadline }

// HasPassed reports whether there is a deadline, and it has come. d may be nil.
func (d *RemovalDeadline) HasPassed(now Time) bool { return d != nil && now >= d.Time }

// Limit shortens a wait that begins at start, so that it ends by the deadline. d may be nil.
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
