package scaling

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// shop has a latency rule. An instance is slow above 40 requests/s, fails above 60, and launches in one period.
type shop struct {
	*scaled
	serving, largest   int32
	isSlow, lowerBound bool // isSlow: at any load
}

func newShop(size int32) *shop {
	rule := ruleWith("fast", autoscaling.Rule{TargetTracking: autoscaling.NewLatencyRule(300 * time.Millisecond)}, nil)
	s := &shop{scaled: newScaled(size, rule), serving: size}
	s.LaunchTime, s.samplesSince = tick, midnight
	return s
}

func (s *shop) serve(minutes int, rate float64) autoscaling.Belief {
	for range 4 * minutes {
		n := float64(s.serving)
		o, all := seenEach(rate/n, n), Tally{Requests: rate * tick.Seconds()}
		witness := &o.Responses.Witness
		if _, b := s.Belief(); b.Episode.HasWitness && n > 1 {
			witness.Requests = min(rate/n, 10) * tick.Seconds()
			all.Requests, n = all.Requests-witness.Requests, n-1
		}
		switch each := all.Requests / tick.Seconds() / n; {
		case s.isSlow:
			all.Slow, witness.Slow = all.Requests, witness.Requests
		case each > 60:
			all.Slow, all.Failed = all.Requests, all.Requests
		case each > 40:
			all.Slow = all.Requests / 2
		}
		o.Responses.ByInstance, o.LowerBound = map[string]Tally{"": all}, s.lowerBound
		s.seen["fast"], s.Launching, s.serving = o, s.Desired > s.serving, s.Desired
		s.largest = max(s.largest, s.steps(1)[0])
	}
	_, b := s.Belief()
	return b
}

func (s *shop) expectBelief(t *testing.T, least, most int32, text string) {
	t.Helper()
	if got := s.Statuses()[0].Belief.String(); s.Desired < least || s.largest > most || !strings.Contains(got, text) {
		t.Fatalf("size %d, largest %d, %q; want %d to %d, %q", s.Desired, s.largest, got, least, most, text)
	}
}

func TestALatencyRuleRecoversFromOneInstanceThatFailsEverything(t *testing.T) {
	s := newShop(1)
	if b := s.serve(10, 300); b.Case != autoscaling.CaseMet {
		t.Errorf("after 10 minutes: %+v", b)
	}
	s.expectBelief(t, 8, 12, "last exceeded")
}

func TestALatencyRuleWithAlmostNoTrafficStaysAtOne(t *testing.T) {
	s := newShop(1)
	s.isSlow = true
	s.serve(600, 0.05)
	s.expectBelief(t, 1, 1, "within 300ms; there are too few requests")
}

func TestAnObjectiveOutOfReachHoldsTheSize(t *testing.T) {
	for _, size := range []int32{1, 6} {
		s := newShop(size)
		s.isSlow = true
		for rate := 5.0; rate < 500; rate *= 1.05 {
			s.serve(3, rate)
		}
		s.serve(60, 5)
		s.expectBelief(t, size, size+2, "more instances cannot help")
	}
}

func TestTheWitnessIsDismissed(t *testing.T) {
	for name, event := range map[string]func(*shop){
		"recovery":   func(s *shop) { s.isSlow = false; s.serve(5, 20) },
		"no traffic": func(s *shop) { s.serve(10, 0) },
		"no data":    func(s *shop) { s.seen["fast"] = Observation{}; s.steps(40) },
		"refresh":    func(s *shop) { s.Refreshing = true; s.serve(2, 20) },
	} {
		s := newShop(2)
		s.isSlow = true
		before := s.serve(5, 20).Episode
		event(s)
		if _, b := s.Belief(); !before.HasWitness || b.Episode.HasWitness || b.Episode.NotFromLoad != s.Refreshing {
			t.Errorf("%s: from %+v to %+v", name, before, b.Episode)
		}
	}
}

func TestALatencyRuleAtMaxSizeKeepsItsTargetAndFreesTheWitness(t *testing.T) {
	s := newShop(4)
	s.Max = 4
	first := s.serve(5, 180)
	for range 60 {
		if b := s.serve(1, 180); b.Capacity != first.Capacity || b.Episode.HasWitness {
			t.Fatalf("from %+v to %+v", first, b)
		}
	}
}

func TestALowerBoundTeachesNoLimit(t *testing.T) {
	s := newShop(4)
	s.lowerBound = true
	if b := s.serve(20, 200); b.HadEpisode || s.Desired < 4 {
		t.Errorf("size %d with %+v", s.Desired, b)
	}
}

func TestALatencyRuleGrowsForClientsThatWait(t *testing.T) {
	s := newShop(1)
	for range 40 { // they send what the instances complete, and queue at fewer than 7
		n, witness := float64(s.Desired), Tally{}
		if _, b := s.Belief(); b.Episode.HasWitness {
			witness.Requests = 40 * tick.Seconds()
		}
		o := seenEach(min(40, 250/n), n)
		all := Tally{Requests: o.Value*n*tick.Seconds() - witness.Requests}
		if n < 7 {
			all.Slow = all.Requests
		}
		o.Responses = Responses{map[string]Tally{"": all}, witness}
		s.seen["fast"] = o
		s.largest = max(s.largest, s.steps(1)[0])
	}
	s.expectBelief(t, 7, 11, "about 36 requests/s")
}
