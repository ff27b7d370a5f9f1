package builtin

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

func TestAHealthPathThatHangsDoesNotStayTheTest(t *testing.T) {
	var g gate
	g.configure(autoscaling.ConcurrencyAuto)
	g.noteCheck(HealthCheck{HTTP: "/up"}, time.Millisecond, nil, true)
	for n := range checkTestTimeouts {
		open, check, _ := g.beginTest()
		if check == nil {
			t.Fatalf("the check is no test after %d timeouts", n)
		}
		g.endTest(open, check, probe.ErrTimeout)
	}
	g.noteCheck(HealthCheck{HTTP: "/up"}, time.Second, probe.ErrTimeout, true)
	if _, check, _ := g.beginTest(); check != nil {
		t.Error("the check is still the test")
	}
}

func TestATestIsAskedForAgainIfTheRequestBeforeItWasNeverSent(t *testing.T) {
	tests := 0
	g := gate{startTest: func() { tests++ }}
	g.configure(autoscaling.ConcurrencyAuto)
	g.enter()
	g.send(time.Now())
	g.enter()
	g.inherit(1)
	g.hasPlace()
	if tests != 0 {
		t.Fatal("the test overtakes a request")
	}
	g.free()
	if g.hasPlace() || tests != 1 {
		t.Errorf("%d tests", tests)
	}
}

func TestAnExcusedCheckNeitherPassesNorFails(t *testing.T) {
	check := HealthCheck{HealthyThreshold: 2, UnhealthyThreshold: 2}
	var h health
	h.note(errExcused, check)
	if h.state != providers.TargetHealthy {
		t.Fatalf("a new leader finds a busy target %v", h.state)
	}
	for _, err := range []error{errors.New("503"), errExcused, errors.New("503"), errExcused, errExcused} {
		h.note(err, check)
	}
	if h.state != providers.TargetUnhealthy {
		t.Errorf("after two bad statuses it is %v", h.state)
	}
}

func TestOnlyMoreRequestsOutrunATarget(t *testing.T) {
	for name, c := range map[string]struct {
		sent, good int64 // a second, after 20 of each
		want       bool
	}{
		"twice its capacity":        {50, 25, true},
		"more, and it keeps up":     {50, 48, false},
		"a slow dependency":         {20, 2, false},
		"a quarter of it hangs":     {20, 15, false},
		"retries of a slow request": {60, 5, false},
	} {
		var h history
		now := time.Unix(1000, 0)
		pass := func(seconds int, sent, good int64) {
			for range seconds {
				h.sent.Add(now, sent)
				for range good {
					h.add(now, http.StatusOK, time.Millisecond)
				}
				now = now.Add(time.Second)
			}
		}
		pass(7, 20, 20)
		pass(3, c.sent, c.good)
		if got := h.isOutrun(now.Add(-time.Millisecond)); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

// puma serves its open connections first, so a check can time out although the gate has let every request in.
func TestACheckThatWaitsHasATargetBelowItsLimitTested(t *testing.T) {
	var g gate
	g.configure(autoscaling.ConcurrencyAuto)
	g.measured.Requests = 16
	check := HealthCheck{HTTP: "/up"}
	for range 12 {
		g.enter()
		g.send(time.Now())
	}
	g.leave(g.send(time.Now()), http.StatusOK)
	if g.noteCheck(check, time.Millisecond, nil, false) || g.isBusy(time.Now()) {
		t.Fatal("a quick check starts a test, or the target is busy")
	}
	if !g.noteCheck(check, time.Second, probe.ErrTimeout, false) {
		t.Fatal("a check that has timed out starts no test")
	}
	open, _, _ := g.beginTest()
	g.test.began = g.test.began.Add(-500 * time.Millisecond)
	g.endTest(open, nil, nil)
	if !g.isBusy(time.Now()) {
		t.Error("the test has waited, and the target is not busy")
	}
}

func TestOneLuckySampleHardlyRaisesTheEstimateOfParallelRequests(t *testing.T) {
	var p pace
	now := time.Unix(1000, 0)
	for _, responses := range []int{13, 13, 13, 13, 13, 13, 22, 13, 13} {
		for range responses {
			p.add(now, 400*time.Millisecond)
		}
		now = now.Add(paceSpan)
	}
	if got := p.parallel(); got != 3 {
		t.Errorf("%d for a true 2.6", got)
	}
}

func TestOnlyAServerThatKeepsIgnoringTestsLosesItsLimit(t *testing.T) {
	var g gate
	g.configure(autoscaling.ConcurrencyAuto)
	g.measured.Requests = 5
	for n := range ignoredTests {
		if g.measuredLimit() != 5 {
			t.Fatalf("the limit is %d after %d timeouts", g.measuredLimit(), n)
		}
		open, check, _ := g.beginTest()
		g.leave(g.send(time.Now()), http.StatusOK)
		g.endTest(open, check, probe.ErrTimeout)
	}
	if limit := g.limit.Load(); limit != 0 {
		t.Errorf("the limit is still %d", limit)
	}
}
