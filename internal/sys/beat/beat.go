// Package beat lets the loops of a node wake up at the same instants. To wake a processor up costs more than what most
// loops do then.
package beat

import "time"

// Next returns a channel that receives at the next multiple of d. In a loop it replaces a Ticker with the interval d, if
// the loop may miss a beat while it does something else.
//
// Multiples are those of the wall clock: nodes with equal clocks wake up together, so their messages reach processes
// that are awake.
func Next(d time.Duration) <-chan time.Time { return time.After(Until(d)) }

// Until returns how long it is to the next multiple of d. One that has nearly come does not count: a timer may end a
// little before its multiple, because the wall clock is adjusted all the time.
func Until(d time.Duration) time.Duration {
	left := d - time.Duration(time.Now().UnixNano())%d
	if left < d/8 {
		left += d
	}
	return left
}
