package lifecycle_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
)

func TestAWorkerMayFinishIfItsLaunchFailsBesideIt(t *testing.T) {
	g := &autoscaling.Group{GroupSpec: autoscaling.GroupSpec{BusyCheck: &autoscaling.BusyCheck{Command: []string{"busy"}}}}
	for failure, want := range map[note.Note]bool{
		note.HookJobDecided("prepare", note.JobForgotten("h1")): true,
		note.HookDecided("prepare", "ABANDON", "deadline"):      true,
		note.StepTimedOut("START", "10m", "no token"):           true,
		note.StepTimedOut("REGISTER", "10m", ""):                true,
		note.StepTimedOut("CHECK", "10m", ""):                   false,
	} {
		i := &autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{}, ID: "i-1", MachineRunning: true}
		i.Trouble = &autoscaling.Trouble{Failure: failure}
		if got := disruption.MayBeBusy(g, i); got != want {
			t.Errorf("after %q, it may be busy: %t", failure, got)
		}
	}
}

func TestAWorkerThatNeverPassesItsHealthCommandMayNotFinish(t *testing.T) {
	g := &autoscaling.Group{GroupSpec: autoscaling.GroupSpec{BusyCheck: &autoscaling.BusyCheck{Command: []string{"busy"}}}}
	i := &autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{}, ID: "i-1", MachineRunning: true}
	i.HeedsCheck = true
	i.Check = autoscaling.CheckStarting
	i.Trouble = &autoscaling.Trouble{Failure: note.StepTimedOut("REGISTER", "10m", "")}
	if disruption.MayBeBusy(g, i) {
		t.Error("it may be busy")
	}
}
