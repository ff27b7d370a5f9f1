package judge

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// TaskHistory has the last tasks of a group, however old they are: a group may be idle for days before a deploy.
type TaskHistory struct {
	Last     autoscaling.CounterReading
	ReadTime autoscaling.Time
	samples  []ResponseSample // oldest first; a task counts as a request
}

// With returns the history after another reading. It leaves out the tasks of a refresh that is rolled back, which would
// excuse the next version that fails. f may be nil.
func (h TaskHistory) With(reading autoscaling.CounterReading, at autoscaling.Time, f *autoscaling.RefreshStatus) TaskHistory {
	samples := slices.Clone(h.samples[max(0, len(h.samples)-baselineRequests):])
	if added := reading.Since(h.Last); added != (autoscaling.TaskCounts{}) {
		samples = append(samples, ResponseSample{Time: at, Requests: added.Ended, Errors: added.Failed})
	}
	samples = slices.DeleteFunc(samples, func(s ResponseSample) bool { return isRolledBack(f, s.Time) })
	return TaskHistory{Last: reading, ReadTime: at, samples: samples}
}

// isRolledBack reports whether a reading of that time may count tasks of a version that f takes back.
func isRolledBack(f *autoscaling.RefreshStatus, at autoscaling.Time) bool {
	switch {
	case f.Is(autoscaling.RefreshRollingBack):
		return at > f.StartTime
	case f.Is(autoscaling.RefreshRolledBack):
		return at > f.StartTime && at <= f.EndTime.Add(2*countDelay)
	}
	return false
}

// baseline counts about the last hundred tasks. If nearly all of the very last ones have failed, only they count.
func (h TaskHistory) baseline() autoscaling.TaskCounts {
	var sum errorRate
	for _, s := range slices.Backward(h.samples) {
		sum = sum.plus(s)
		isBroken := sum.errors >= minErrors && sum.share() >= nearlyAll
		if isBroken || sum.requests >= baselineRequests {
			break
		}
	}
	return autoscaling.TaskCounts{Ended: sum.requests, Failed: sum.errors}
}
