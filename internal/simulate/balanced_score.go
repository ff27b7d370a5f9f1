package simulate

import (
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling/scaling"
)

// requestScore counts requests when they end, for the result and for a latency rule.
type requestScore struct {
	latency   time.Duration // of QueueOptions
	objective time.Duration // of the latency rule; 0 without one

	step, scored scaling.Tally // against latency
	minutes      slowMinutes
	// These are against the objective, since the rule last took them.
	byInstance      []scaling.Tally
	witness, unsent scaling.Tally
}

func (s *requestScore) addResponse(instance int, r request, now time.Duration, isServed bool) {
	count(&s.step, now-r.arrived > s.latency, isServed)
	switch {
	case s.objective == 0:
	case r.isAlone:
		count(&s.witness, now-r.sent > s.objective, isServed)
	default:
		for len(s.byInstance) <= instance {
			s.byInstance = append(s.byInstance, scaling.Tally{})
		}
		count(&s.byInstance[instance], now-r.arrived > s.objective, isServed)
	}
}

// addUnsent counts a request that has failed in a balancer.
func (s *requestScore) addUnsent() {
	count(&s.step, true, false)
	count(&s.unsent, true, false)
}

func (s *requestScore) endStep(length time.Duration, isScored bool) {
	if isScored {
		s.minutes.add(length, s.step)
		s.scored = s.scored.Plus(s.step)
	}
	s.step = scaling.Tally{}
}

// takeResponses returns what has ended since the previous call.
func (s *requestScore) takeResponses() scaling.Responses {
	r := scaling.Responses{ByInstance: map[string]scaling.Tally{"": s.unsent}, Witness: s.witness}
	for n, t := range s.byInstance {
		r.ByInstance[strconv.Itoa(n)] = t
	}
	s.byInstance = s.byInstance[:0]
	s.witness = scaling.Tally{}
	s.unsent = scaling.Tally{}
	return r
}

func (s *requestScore) failedPercent() float64 {
	return 100 * s.scored.Failed / max(s.scored.Requests, 1)
}
