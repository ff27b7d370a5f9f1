package overload

import "time"

const (
	// Tolerance is the wait inside an instance that a limit aims at. It keeps workers from idling between requests.
	Tolerance = 100 * time.Millisecond
	// SlowTest is the time within which a target must once have ended a wait test, since some servers never do.
	SlowTest = time.Second
	// TestPause is the time before the next wait test if the limit did not grow.
	TestPause = 250 * time.Millisecond
)

// WaitTest is the result of opening a connection, closing its sending side, and waiting until the server closes too.
type WaitTest struct {
	Open      int // requests that the target had from this balancer when the test began
	StillOpen int // those of them that it still had when the test ended
	Took      time.Duration
	// Overtaking are the requests that came after the test began, and got their responses before it ended.
	Overtaking int
}

// Limit is the concurrency limit of one target on one balancer. The zero value is that of an untested target.
type Limit struct {
	Requests int           // 0: no test has ended within SlowTest, so the tests say nothing about this target
	Lowest   time.Duration // the time of the fastest test: what the network and the server take without any wait

	wasOutlasted bool // the last test waited longer than Tolerance, and no request ended meanwhile
}

// After returns the limit that follows from a test. Requests that outlasted the test did not keep it from a worker, so
// they keep their places. The others show how fast the target works, and it gets as many more as it ends in Tolerance.
func (l Limit) After(test WaitTest) Limit {
	if l.Requests == 0 {
		if test.Took > SlowTest {
			return l
		}
		return Limit{Requests: max(test.StillOpen, 1), Lowest: test.Took}
	}
	l.Lowest = min(l.Lowest, test.Took)
	if test.Open == 0 {
		return l
	}
	wait := max(test.Took-l.Lowest, time.Millisecond)
	ended := test.Open - test.StillOpen + test.Overtaking
	inTolerance := int(time.Duration(max(ended, 1)) * Tolerance / wait)
	l.Requests = min(2*max(test.Open, l.Requests), test.StillOpen+1+inTolerance)

	// In a saturated event loop, short requests outlast one test too. So it takes two in a row to add a place.
	isOutlasted := ended == 0 && wait > Tolerance
	if isOutlasted && !l.wasOutlasted {
		l.Requests = test.Open
	}
	l.wasOutlasted = isOutlasted
	return l
}

// Stalled returns the limit while a test has waited for SlowTest and has not ended. More requests would only lengthen
// the wait inside the instance.
func (l Limit) Stalled() Limit {
	l.Requests = min(l.Requests, 1)
	return l
}

// Load is what a balancer compares among targets: the one with the lowest load gets the request.
func Load(open, weight int32) float64 { return float64(open+1) / float64(max(weight, 1)) }

// overdueFactor times the usual time of a response is far longer than usual.
const overdueFactor = 10

// OverdueAfter returns how long a target may be silent with an open request. After that it gets no further one until it
// responds, or a wait test has passed.
func OverdueAfter(usual time.Duration) time.Duration { return max(SlowTest, overdueFactor*usual) }
