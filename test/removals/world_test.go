package removals

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const launchTime = 2 * time.Minute

var web = groupName("web")

func groupName(id string) control.GroupName { return control.GroupName{Namespace: "default", ID: id} }

// world plays the scheduler, the providers and the programs of one story.
type world struct {
	*controltest.World
	transcript

	held   *autoscaling.Instance // as of the story's start
	isBusy bool                  // the held instance; all others are idle
	timers []timer
	// eachTick is what the cause does after each pass, such as the next phase of a move. It may be nil.
	eachTick func()
}

type timer struct {
	at   autoscaling.Time
	fire func()
}

func (w *world) after(d time.Duration, fire func()) {
	w.timers = append(w.timers, timer{w.Now.Add(d), fire})
}

func (w *world) fireTimers() {
	timers := w.timers
	w.timers = nil
	for _, t := range timers {
		if t.at > w.Now {
			w.timers = append(w.timers, t)
			continue
		}
		t.fire()
	}
}

// call returns a transaction that makes the request. It fails if the request's activity is rejected.
func call[Request, Result any](op func(*fsm.Tx, Request) (Result, error), req Request) func(*fsm.Tx) error {
	return func(tx *fsm.Tx) error {
		result, err := op(tx, req)
		a, isActivity := any(result).(*autoscaling.Activity)
		if err != nil || !isActivity {
			return err
		}
		if refusal := control.RefusalError(a); refusal != nil {
			return refusal
		}
		return nil
	}
}

// instance returns the present record of the held instance.
func (w *world) instance() *autoscaling.Instance {
	return w.View().Instance(w.held.Group, w.held.ID)
}

func (w *world) stays() bool {
	state := w.instance().State
	return !state.LeavingForGood() && !state.Final()
}

func (w *world) instances(group string) []*autoscaling.Instance {
	return slices.Collect(w.View().Instances(w.Group(group).UID))
}

// wait lets time pass before the story starts.
func (w *world) wait(d time.Duration) {
	w.settle()
	for range d / time.Minute {
		w.Advance(time.Minute)
		w.settle()
	}
}

// settle runs passes and their effects until nothing changes.
func (w *world) settle() {
	for range 100 {
		index, sequence := w.View().LogPosition()
		for _, g := range slices.Collect(w.View().Groups("")) {
			w.reconcile(g.UID)
		}
		nextIndex, nextSequence := w.View().LogPosition()
		if nextIndex == index && nextSequence == sequence {
			return
		}
	}
	panic("the state does not settle:\n" + w.out.String())
}

func (w *world) answers() func(*autoscaling.Instance) autoscaling.BusyAnswer {
	return func(i *autoscaling.Instance) autoscaling.BusyAnswer {
		answer := autoscaling.BusyAnswer{State: autoscaling.Idle, AskTime: w.Now, Time: w.Now, Since: w.Now}
		if w.isBusy && i.ID == w.held.ID {
			answer.State = autoscaling.Busy
		}
		return answer
	}
}

// reconcile writes the decisions of one pass, or makes its calls if those have changed nothing.
func (w *world) reconcile(group autoscaling.UID) {
	for _, i := range slices.Collect(w.View().Instances(group)) {
		w.exitIfDone(i)
	}
	for _, portion := range upkeep.Portions(w.View().Reader, w.Platform, group, w.Now, w.answers()) {
		w.Write(portion)
	}
	outside := plan.Outside{Load: w.Platform.Load, ParkModes: w.Platform.ParkModes, Answers: w.answers()}
	pass := plan.Look(w.View().Reader, group, w.Now, outside)
	index, _ := w.View().LogPosition()
	for _, d := range pass.Decisions {
		w.MustDo(func(tx *fsm.Tx) error { return d.Apply(tx, w.Ops) })
	}
	if next, _ := w.View().LogPosition(); next != index {
		return
	}
	for _, j := range pass.Commands {
		w.runCommand(j)
	}
	for _, m := range pass.Machines {
		w.callProvider(m)
	}
	for _, i := range slices.Collect(w.View().Instances(group)) {
		w.finishStep(i)
	}
}

func (w *world) record(fact plan.Fact) {
	if fact != nil {
		w.Write(fact)
	}
}

func (w *world) callProvider(m plan.Machine) {
	i := m.Instance
	if place := m.Placement(w.View().Reader); place != nil {
		w.record(place)
		return
	}
	if m.Action == plan.Ensure && w.Now < i.CreateTime.Add(launchTime) {
		return
	}
	isHeld := w.held != nil && i.ID == w.held.ID
	if isHeld && m.Action != plan.Remove {
		w.say("its machine gets the call %q", m.Action)
	}
	switch m.Action {
	case plan.Signal, plan.Kill:
		fact, _ := m.Outcome(providers.Machine{Killed: m.Action == plan.Kill}, nil)
		w.record(fact)
	default:
		w.Write(func(tx *fsm.Tx) { controltest.Answer(tx, w.Ops, i) })
	}
}

// finishStep does what needs no call to a compute provider.
func (w *world) finishStep(i *autoscaling.Instance) {
	g := w.View().Group(i.Group)
	switch {
	case g.HostGroup != nil && i.Step == autoscaling.StepCheck:
		join := reports.HostJoin{Group: i.Group, Instance: i.ID, Store: "store-" + string(i.ID)}
		w.Write(func(tx *fsm.Tx) { reports.RecordHostJoin(tx, join) })
	case slices.Contains(attachmentSteps, i.Step):
		w.Write(func(tx *fsm.Tx) { controltest.Answer(tx, w.Ops, i) })
	}
}

var attachmentSteps = []autoscaling.Step{autoscaling.StepRegister, autoscaling.StepCheck, autoscaling.StepDrain}

// exitIfDone ends a program that has had its signal, and has no task.
func (w *world) exitIfDone(i *autoscaling.Instance) {
	hasSignal := i.IsFinishing() && i.Finish().SignalTime != 0
	if hasSignal && w.answers()(i).State == autoscaling.Idle {
		w.exit(i)
	}
}

// exit records an exit with status 0. A start that finds the machine stopped yields the same fact as a listing.
func (w *world) exit(i *autoscaling.Instance) {
	stopped := providers.Machine{ID: i.MachineID, State: providers.MachineStopped, Message: "exit status 0"}
	stopped.Exit.Known = true
	fact, _ := plan.Machine{Action: plan.Start, Instance: i}.Outcome(stopped, nil)
	w.record(fact)
}

// runCommand plays the command of a job, which ends after taskTime, at a signal, or with its instance.
func (w *world) runCommand(j *autoscaling.Instance) {
	if j.IsBackup() {
		return
	}
	c := plan.CommandOf(w.View().Reader, j, w.Now)
	status := providers.CommandStatus{State: providers.CommandRunning}
	switch {
	case c.Action == plan.TerminateCommand, c.Instance != nil && !c.Instance.MachineRunning:
		status.State = providers.CommandExited
		status.Exit.Known = true
		status.Exit.Code = 143
	case c.Action == plan.InspectCommand && w.Now >= j.StateTime.Add(taskTime):
		status.State = providers.CommandExited
		status.Exit.Known = true
	}
	w.record(c.Outcome("command", status, nil))
}
