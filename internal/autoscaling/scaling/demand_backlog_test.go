package scaling

import (
	"strings"
	"testing"
	"time"
)

// patientSite has one instance, whose requests take a time and whose clients never give up.
func patientSite(takes time.Duration, usual float64) *site {
	s := newSite(1)
	s.Min = 1
	s.Max = 100
	s.each = 1 / takes.Seconds()
	s.arrivals = usual
	s.patience = time.Hour
	s.LaunchTime = 3 * time.Second
	s.run(5 * time.Minute)
	return s
}

func (s *site) burst(requests float64) {
	usual := s.arrivals
	s.arrivals += requests / trafficSpan.Seconds()
	s.run(trafficSpan)
	s.arrivals = usual
}

func TestALongBacklogGetsInstancesUntilItIsGone(t *testing.T) {
	s := patientSite(5*time.Second, 0)
	s.burst(30)
	s.run(44 * time.Second)
	if s.queued > 0 || s.largest > 10 || !strings.Contains(s.reasons[0], "26 requests wait") {
		t.Fatalf("%v requests are left, and the group grew to %d: %q", s.queued, s.largest, s.reasons)
	}
	s.run(2 * time.Minute)
	s.want(t, "afterwards", 1, 1)
	s.each = 100
	s.arrivals = 10
	s.run(time.Minute)
	s.want(t, "with fast requests", 1, 1)
}

func TestAShortBacklogAddsNothing(t *testing.T) {
	page := patientSite(400*time.Millisecond, 0)
	page.burst(60)
	page.run(time.Minute)
	slowLaunch := patientSite(5*time.Second, 0)
	slowLaunch.LaunchTime = 90 * time.Second
	slowLaunch.burst(30)
	slowLaunch.run(3 * time.Minute)
	if page.largest != 1 || slowLaunch.largest != 1 {
		t.Errorf("a page grew the group to %d, and a backlog of two launches to %d", page.largest, slowLaunch.largest)
	}
}

func TestABacklogFromSlowerResponsesGetsADoubling(t *testing.T) {
	s := patientSite(200*time.Millisecond, 2)
	s.each = 0.1
	s.run(time.Minute)
	s.want(t, "after a minute", 2, 2)
}

func TestClientsInALoopGrowAGroupUntilTheirWaitIsShort(t *testing.T) {
	for _, takes := range []time.Duration{100 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second} {
		s := patientSite(takes, 0)
		s.burst(50)
		for range 8 * time.Minute / trafficSpan {
			s.arrivals = s.each * float64(s.serving)
			s.queued = 50 - float64(s.serving)
			s.run(trafficSpan)
		}
		wait := s.queued / s.arrivals
		if wait >= 10 || wait < 4 || s.Desired != s.largest {
			t.Errorf("requests of %s wait %.0f s at the size %d, after %d", takes, wait, s.Desired, s.largest)
		}
	}
}

func TestARetryGetsADoublingAlthoughThereIsABacklog(t *testing.T) {
	s := newSite(2).settled()
	s.patience = 30 * time.Second
	s.database = 10
	s.arrivals = 50
	s.run(8 * time.Minute)
	s.largest = 0
	s.run(20 * time.Minute)
	if s.largest != 4 {
		t.Errorf("a retry grew the group from 2 to %d", s.largest)
	}
}

func TestMoreRequestsDoNotExcuseABacklogFromAStall(t *testing.T) {
	s := patientSite(200*time.Millisecond, 2)
	s.arrivals = 6
	s.database = 0.1
	s.run(time.Minute)
	s.want(t, "with three times the requests", 2, 4)
}

func TestABacklogGetsNoMoreInstancesThanItHasRequests(t *testing.T) {
	s := patientSite(time.Minute, 0)
	s.burst(10)
	s.run(24 * time.Second)
	if s.largest < 2 || s.largest > 11 {
		t.Errorf("10 requests grew the group to %d", s.largest)
	}
}

func TestABacklogLeavesTheSizeThatSlowerResponsesNeed(t *testing.T) {
	s := patientSite(4*time.Second, 0)
	s.Min = 8
	s.run(time.Minute)
	s.arrivals = 1.2
	s.run(time.Hour)
	s.reasons = nil
	s.each = 0.125 // 1.2 requests a second need 9.6 instances
	for s.DemandSize().Backlog == 0 && s.Desired == 8 {
		s.run(trafficSpan)
	}
	if s.DemandSize().Backlog == 0 {
		t.Fatalf("it grew without a backlog: %q", s.reasons)
	}
	s.run(8 * time.Minute)
	if s.queued > 0 || len(s.reasons) != 1 {
		t.Errorf("%.0f requests wait at the size %d, after %q", s.queued, s.Desired, s.reasons)
	}
}
