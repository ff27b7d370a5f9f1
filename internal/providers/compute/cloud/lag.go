package cloud

import "time"

// EventuallyConsistent is implemented by platforms whose reads may show an older state than their changes have left.
type EventuallyConsistent interface {
	// Lag returns how old the state may be that List, Named or Get shows.
	Lag() time.Duration
}

// LagOf returns how old the state may be that a read of the platform shows.
func LagOf(platform Platform) time.Duration {
	if lagging, ok := platform.(EventuallyConsistent); ok {
		return lagging.Lag()
	}
	return 0
}
