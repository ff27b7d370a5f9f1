package explain

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control/controltest"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

func TestAWorkerThatAlwaysExitsBeforeItServesFailsTheVerdict(t *testing.T) {
	s := script.After("configuration web; group web max=1 configuration=web")
	s.Launch = func(tx *fsm.Tx, i *autoscaling.Instance, _ reports.Machine) {
		reports.RecordLaunchFailed(tx, reports.LaunchFailure{Group: i.Group, Instance: i.ID, Message: note.MachineFinished("")})
	}
	s.ExecAll("set-desired web 1; drive")
	for s.Now < controltest.Start.Add(40*time.Second) {
		s.ExecAll("advance 5s; drive")
	}
	r := s.View().Reader
	g := s.Group("web")
	v := readiness.Judge(ReadinessOf(r, g, g.Desired, s.Now), Doubts(r, g, g.Desired, s.Now, nil), readiness.Request{Demand: readiness.Version}, s.Now)
	if g.LaunchFailures != 0 || v.State != readiness.Failed {
		t.Errorf("after %d counted failures: %+v", g.LaunchFailures, v)
	}
}
