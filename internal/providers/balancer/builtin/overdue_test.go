package builtin

import (
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers/probe"
)

func TestASilentTargetGetsNoRequestUntilAWaitTestEnds(t *testing.T) {
	for _, end := range []error{nil, syscall.ECONNREFUSED} {
		tests := 0
		g := gate{startTest: func() { tests++ }, measured: overload.Limit{Requests: 20}}
		g.configure(autoscaling.ConcurrencyAuto)
		g.leave(g.send(time.Now().Add(-5*time.Second)), 0)
		if g.hasPlace() || tests != 1 {
			t.Fatalf("it has a place, or %d tests", tests)
		}
		g.endTest(0, nil, probe.ErrTimeout)
		if g.hasPlace() {
			t.Error("it has a place after a test that timed out")
		}
		g.endTest(0, nil, end)
		if !g.hasPlace() {
			t.Errorf("it has no place after a test that ended with %v", end)
		}
	}
}

func TestAnOverdueTargetPassesNoTurnToAGroupWithALowWeight(t *testing.T) {
	var site, trial target
	site.weight.Store(99)
	trial.weight.Store(1)
	site.gate.measured = overload.Limit{Requests: 20}
	site.gate.configure(autoscaling.ConcurrencyAuto)
	site.gate.send(time.Now().Add(-5 * time.Second)) // a long poll
	if trial.takesOverflowOf(&site) {
		t.Error("the trial gets the turn")
	}
}
