package scaling

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// failOver replaces the Scaler as a new leader does.
func (s *site) failOver() {
	stored := s.DemandSize()
	rule := s.rules[0].rule
	s.Scaler = NewScaler(autoscaling.Never)
	s.SetRules([]*autoscaling.Rule{rule})
	s.RestoreDemandSize(s.time, &stored)
}

func TestAFailoverAtAnyMomentChangesNoSize(t *testing.T) {
	for after := 10 * time.Second; after < 4*time.Minute; after += 6 * time.Second {
		surge := newSite(2).settled()
		surge.arrivals = 50
		database := withSaturatedDatabase()
		for _, s := range []*site{surge, database} {
			s.run(after)
			s.failOver()
			s.run(7*time.Minute - after)
		}
		if surge.Desired != 13 || surge.largest != 13 || database.Desired != 9 || database.largest != 18 {
			t.Errorf("after a failover at %v, a surge has %d of at most %d, and a full database %d of %d",
				after, surge.Desired, surge.largest, database.Desired, database.largest)
		}
	}
}

func TestAFailoverDoesNotBringBackASurgeThatHasEnded(t *testing.T) {
	for _, isNodeSilent := range []bool{false, true} {
		s := newSite(2).settled()
		s.arrivals = 50
		s.run(2 * time.Minute)
		s.arrivals = 5
		s.run(7 * time.Minute)
		s.want(t, "after the surge", 2, 2)
		s.largest = 0
		s.partial = isNodeSilent
		s.failOver()
		s.resize(s.Step(s.time, s.Fleet, s.observe)) // a new leader evaluates before its first sample
		s.run(time.Minute)
		if s.largest != 2 {
			t.Errorf("the group grew to %d: %v", s.largest, s.reasons)
		}
	}
}

func TestANewLeaderKeepsTheSizeUntilItHasSeenTraffic(t *testing.T) {
	s := newSite(2).settled()
	s.arrivals = 50
	s.run(6 * time.Minute)
	s.failOver()
	for range 3 {
		s.resize(s.Step(s.time, s.Fleet, s.observe))
		s.want(t, "without a sample", 13, 13)
		s.time = s.Next()
	}
}

func TestANewLeaderWithoutTheUsualArrivalsLeavesThemToTheWitnessToo(t *testing.T) {
	s := latencySite()
	s.each = 1
	s.run(6 * time.Second)
	s.failOver()
	s.run(3 * time.Minute)
	if got := s.DemandSize(); got.Size > 0 {
		t.Errorf("the demand size is %+v", got)
	}
}
