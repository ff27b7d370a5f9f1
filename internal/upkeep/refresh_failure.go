package upkeep

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Less traffic than this says nothing about a version.
const (
	minErrors          = 5
	minLatencyRequests = 50
	minLatencyIncrease = 50 * time.Millisecond
)

// failure returns why the new version is bad; "": as far as is known, it is not.
func (t *RefreshTally) failure(traffic Traffic) note.Note {
	if cause := t.describeFailed(t.f.Failures); cause != "" {
		return cause
	}
	for a := range t.r.AlarmTasks(t.g.UID) {
		if a.FailsRefresh && a.State == autoscaling.AlarmAlarm && a.StateTime > t.f.StartTime {
			return note.RefreshAlarmed(a.ID, a.StateReason)
		}
	}
	return traffic.Failure(t.g.RolloutOrDefault())
}

// describeFailed returns "" unless that many are more than a tenth of the new instances.
func (t *RefreshTally) describeFailed(failed int32) note.Note {
	all := t.f.Failures + t.failing + t.sound
	switch {
	case failed*10 <= all:
		return ""
	case all == 1:
		return t.lastFailure()
	}
	return note.RefreshInstancesFailed(failed, all, t.lastFailure())
}

func (t *RefreshTally) lastFailure() note.Note {
	switch i := t.lastFailing; {
	case i == nil:
		return t.f.LastFailure
	case i.FailingPool() == nil:
		return note.RefreshInstanceFailed(i.ID, i.UnhealthyReason())
	default:
		return note.RefreshInstanceFailed(i.ID, note.RefreshFailsPool(i.FailingPool().Pool, i.HealthMessage()))
	}
}

// JudgeTraffic returns how the new instances are worse than the old ones beyond the limits; "": they are not.
func JudgeTraffic(limits autoscaling.Rollout, traffic autoscaling.RefreshTraffic) note.Note {
	is, was := traffic.New, traffic.Old
	oldShare := float64(was.Errors) / float64(max(was.Requests, 1))
	if is.Errors >= minErrors && 100*(wilsonLowerBound(is.Errors, is.Requests)-oldShare) > limits.MaxErrorPercent {
		return note.RefreshErrors(is.Errors, is.Requests, was.Errors, was.Requests)
	}
	if isSlower(limits, is, was) {
		return note.RefreshLatency(is.LatencyP90.Round(time.Millisecond), was.LatencyP90.Round(time.Millisecond/10))
	}
	return ""
}

func isSlower(limits autoscaling.Rollout, is, was autoscaling.CohortTraffic) bool {
	compared := limits.MaxLatencyFactor > 0 && min(is.Requests, was.Requests) >= minLatencyRequests
	allowed := max(limits.MaxLatencyFactor*float64(was.LatencyP90), float64(was.LatencyP90+minLatencyIncrease))
	return compared && float64(is.LatencyP90) > allowed
}

// wilsonLowerBound returns a share that the true one is above, unless the sample is off by three standard deviations.
// The margin is wide because the comparison is repeated many times.
func wilsonLowerBound(errors, requests int64) float64 {
	const z = 3
	n := float64(max(requests, errors))
	p := float64(errors) / n
	return (p + z*z/(2*n) - z*math.Sqrt(p*(1-p)/n+z*z/(4*n*n))) / (1 + z*z/n)
}
