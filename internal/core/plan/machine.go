package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Action is a call to a provider about a machine.
type Action uint8

const (
	Ensure Action = iota + 1
	Start
	Stop
	Remove
	Adopt
	Release
	Park
	Resume
	Signal
	Kill
)

var actionNames = [...]string{"", "ensure", "start", "stop", "remove", "adopt", "release", "park", "resume", "signal", "kill"}

func (a Action) String() string { return actionNames[a] }

// Machine is an effect on one instance's machine. At most one per instance is under way
// at a time. Passes return it until the resulting fact is written.
type Machine struct {
	Action   Action
	Instance *autoscaling.Instance // as of the pass; never modified
	// previous is the result of the effect that this one follows at once; nil: it follows none. The
	// result may not be written yet, and Instance is still at the step before.
	previous *reports.Machine
	why      note.Note // of a Kill
}

// Key returns the key of the effect. At most one effect per key is under way.
func (m Machine) Key() autoscaling.InstanceID { return m.Instance.ID }

// MachineOf returns the effect that an instance's step needs now. If there is none, ok is
// false and wake is the time of the next try, or 0 if only a change of the state can lead
// to an effect.
func MachineOf(i *autoscaling.Instance, now autoscaling.Time) (m Machine, ok bool, wake autoscaling.Time) {
	action := actionOf(i)
	switch {
	case action == 0:
		return m, false, 0
	case now < i.RetryTime:
		return m, false, i.RetryTime
	case now < keptUntil(i):
		return m, false, keptUntil(i)
	}
	return Machine{Action: action, Instance: i}, true, 0
}

// Next returns the effect that follows a successful one at once, if nothing has to be taken out
// of access lists or pools, or put into them, in between: a new machine is started, and a stopped
// one is removed.
func (m Machine) Next(answer providers.Machine, err error) (next Machine, ok bool) {
	i := m.Instance
	switch {
	case err != nil:
		return Machine{}, false
	case m.Action == Ensure && i.ID.IsJob(): // only a recorded machine starts, so that no second one is ever created
		return Machine{}, false
	case m.Action == Ensure && answer.State == providers.MachineCreated && len(i.AccessLists) == 0:
		next.Action = Start
	case m.Action == Stop && !assess.IsAttached(i):
		next.Action = Remove
	default:
		return Machine{}, false
	}
	next.Instance, next.previous = i, new(machineReport(i, answer))
	return next, true
}

// RecordPrevious records the result that led to the effect, which must be one that Next returned.
// The effect's outcome includes this fact.
func (m Machine) RecordPrevious(tx *fsm.Tx) {
	if m.Action == Start {
		reports.RecordMachineCreated(tx, *m.previous)
		return
	}
	recordStop(tx, *m.previous)
}

// Placement returns what to write instead of calling the provider, if the instance has no host yet; else nil.
func (m Machine) Placement(r fsm.Reader) Fact {
	i := m.Instance
	if !assess.NeedsHost(r, i) {
		return nil
	}
	return func(tx *fsm.Tx) { lifecycle.AssignHost(tx, i.Group, i.ID) }
}

// step returns the step of the instance that the effect is for.
func (m Machine) step() autoscaling.Step {
	switch {
	case m.previous == nil:
		return m.Instance.Step
	case m.Action == Start:
		return autoscaling.StepStart
	}
	return autoscaling.StepDelete
}

func (l *look) addMachine(i *autoscaling.Instance) {
	m, ok, wake := MachineOf(i, l.now)
	if !ok && i.IsFinishing() {
		m, ok, wake = KillOf(l.r, i, l.now, l.answers)
	}
	if ok {
		l.pass.Machines = append(l.pass.Machines, m)
	}
	l.wakeAt(wake)
}

func actionOf(i *autoscaling.Instance) Action {
	switch {
	case i.State == autoscaling.Pending && i.Step == autoscaling.StepCreate && i.Origin == autoscaling.OriginAttached:
		return Adopt
	case i.State == autoscaling.Pending && i.Step == autoscaling.StepCreate:
		return Ensure
	case i.State == autoscaling.Pending && i.Step == autoscaling.StepStart && !i.MachineRunning && i.MayBeParked() && !i.Warm:
		return Resume
	case i.Step == autoscaling.StepPark:
		return Park
	case i.State == autoscaling.Pending && i.Step == autoscaling.StepStart && !i.MachineRunning:
		return Start
	case assess.NeedsSignal(i):
		return Signal
	case i.IsFinishing():
		return 0 // KillOf decides
	case i.State == autoscaling.TerminatingProceed && i.Step == autoscaling.StepStop:
		return Stop
	case i.AwaitsListing():
		return 0
	case storage.MissedStop(i):
		return 0 // a call that waited for the host would kill the machine
	case i.State == autoscaling.TerminatingProceed && i.Step == autoscaling.StepDelete:
		return Remove
	case i.Step == autoscaling.StepRelease:
		return Release
	}
	return 0
}
