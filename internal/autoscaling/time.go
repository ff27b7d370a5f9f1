package autoscaling

import (
	"math"
	"time"
)

// Time is an instant of replicated time: microseconds since the Unix epoch, UTC.
// It is an integer so that records are small, comparisons are plain operators and
// equal instants have equal bytes.
type Time int64

// Never is the zero Time: the instant is not set, or will not come. It is before
// every other instant.
const Never Time = 0

// TimeOf converts a wall clock time. It drops fractions of a microsecond.
func TimeOf(t time.Time) Time {
	if t.IsZero() {
		return Never
	}
	return Time(t.UnixMicro())
}

// Std returns the instant as a time.Time in UTC. Never becomes the zero time.Time.
func (t Time) Std() time.Time {
	if t == Never {
		return time.Time{}
	}
	return time.UnixMicro(int64(t)).UTC()
}

// Add returns the instant d later. It rounds up to a microsecond, so that a
// deadline is never early.
func (t Time) Add(d time.Duration) Time {
	us := int64(d / time.Microsecond)
	if d > 0 && d%time.Microsecond != 0 {
		us++
	}
	return t + Time(us)
}

// Sub returns the duration from u to t. If it exceeds what a Duration can hold, which
// is 292 years, Sub returns the longest duration of that sign.
func (t Time) Sub(u Time) time.Duration {
	const longest = math.MaxInt64 / Time(time.Microsecond)
	switch d := t - u; {
	case d > longest:
		return math.MaxInt64
	case d < -longest:
		return math.MinInt64
	default:
		return time.Duration(d) * time.Microsecond
	}
}

// Truncate rounds the instant down to a multiple of d since the Unix epoch.
func (t Time) Truncate(d time.Duration) Time { return t - t%Time(d.Microseconds()) }

func (t Time) String() string {
	if t == Never {
		return "never"
	}
	return t.Std().Format(time.RFC3339Nano)
}

// Earliest returns the earlier of two instants. It ignores Never unless both are.
func Earliest(a, b Time) Time {
	if a == Never || (b != Never && b < a) {
		return b
	}
	return a
}
