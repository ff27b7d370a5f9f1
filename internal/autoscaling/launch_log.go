package autoscaling

import (
	"slices"
	"time"
)

// highestLaunchLimit bounds max_launches_per_hour.
const highestLaunchLimit = 1_000_000

// LaunchLog has the launches of the last hour, the oldest first, with one entry for each minute. The records of
// instances would not do: a group keeps only so many.
type LaunchLog []LaunchCount

// LaunchCount is the launches of one minute. All of them count until an hour after the last.
type LaunchCount struct {
	LastTime Time  `cbor:"1,keyasint,omitempty" time:"since"`
	Count    int32 `cbor:"2,keyasint,omitempty"`
}

func (c LaunchCount) expiry() Time { return c.LastTime.Add(time.Hour) }

// With returns a new log with one more launch.
func (l LaunchLog) With(now Time) LaunchLog {
	next := slices.DeleteFunc(slices.Clone(l), func(c LaunchCount) bool { return c.expiry() <= now })
	minute := Time(0).Add(time.Minute)
	if last := len(next) - 1; last >= 0 && next[last].LastTime/minute == now/minute {
		next[last] = LaunchCount{LastTime: now, Count: next[last].Count + 1}
		return next
	}
	return append(next, LaunchCount{LastTime: now, Count: 1})
}

// Count returns the launches of the hour before now.
func (l LaunchLog) Count(now Time) (n int32) {
	for _, c := range l {
		if now < c.expiry() {
			n += c.Count
		}
	}
	return n
}

// FallsBelow returns from when Count is less than limit, which is positive; Never: it has not reached it.
func (l LaunchLog) FallsBelow(limit int32) Time {
	for _, c := range slices.Backward(l) {
		limit -= c.Count
		if limit <= 0 {
			return c.expiry()
		}
	}
	return Never
}

func checkLaunchLimit(g *GroupSpec) error {
	if g.HostGroup != nil && g.MaxLaunchesPerHour != 0 {
		return FieldErrorf("max_launches_per_hour", "must not be set in a host group, which limits wasted rentals by itself")
	}
	return checkRange("max_launches_per_hour", g.MaxLaunchesPerHour, 0, highestLaunchLimit)
}
