package reports_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// An instance that waits for its health checks shows why they fail now, not why they
// failed first, in one short line.
func TestTheLatestReasonOfAFailingCheckIsKept(t *testing.T) {
	s := story.Run("configuration web ports=80",
		"group web min=0 max=9 desired=1 configuration=web pools=edge/web health=PROVIDER,BALANCER,PROBE")
	waiting := func() *autoscaling.Instance { return s.InstanceNamed("i1") }
	for waiting().Step != autoscaling.StepCheck {
		s.Step()
	}
	probe := func(message string) {
		s.Write(func(tx *fsm.Tx) {
			reports.RecordProbe(tx, reports.Health{Group: waiting().Group, Instance: waiting().ID, Message: note.Text(message)})
		})
	}
	pool := func(message string) {
		s.Write(func(tx *fsm.Tx) {
			reports.RecordTargetHealth(tx, reports.Health{Group: waiting().Group, Instance: waiting().ID, Provider: "edge", Pool: "web", Message: note.Text(message)})
		})
	}
	want := func(message string) {
		t.Helper()
		if is := waiting().HealthMessage(); is.String() != message {
			t.Errorf("%q, want %q", is, message)
		}
	}
	probe("connection refused")
	probe("503 Service\r\nUnavailable")
	want("503 Service Unavailable")
	pool("no route")
	want("no route")
	probe("503 Service Unavailable") // the pool's reason stays: they do not take turns
	want("no route")
	pool(strings.Repeat("x", 5000))
	if n := len(waiting().HealthMessage()); n > 1000 {
		t.Errorf("%d bytes are kept", n)
	}
}
