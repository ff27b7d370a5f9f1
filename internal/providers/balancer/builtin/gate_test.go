package builtin

import (
	"errors"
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
