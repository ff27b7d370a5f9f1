package plan

import (
	"errors"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Outcome returns the fact that follows from the result of a call. If unknown is true,
// the call may have worked: the caller writes the fact, and repeats the call, only after
// a listing that began later.
func (m Machine) Outcome(answer providers.Machine, err error) (fact Fact, unknown bool) {
	if err == nil && m.previous != nil && m.Action == Start && answer.State == providers.MachineRunning {
		created, running := m.previous, machineReport(m.Instance, answer)
		return func(tx *fsm.Tx) { reports.RecordMachineLaunched(tx, *created, running) }, false
	}
	if err == nil {
		fact = m.succeeded(answer)
	} else {
		fact, unknown = m.failed(answer, providers.ClassOf(err), err)
	}
	if broken := HostBroken(m.Instance.Provider, m.Instance.Host, err); broken != nil {
		failure := fact
		fact = func(tx *fsm.Tx) { broken(tx); failure(tx) }
	}
	if failed := RollbackFailed(m.Instance.Group, err); failed != nil {
		failure := fact
		fact = func(tx *fsm.Tx) { failure(tx); failed(tx) }
	}
	if m.previous == nil {
		return fact, unknown
	}
	own := fact
	return func(tx *fsm.Tx) { m.RecordPrevious(tx); own(tx) }, unknown
}

func (m Machine) succeeded(answer providers.Machine) Fact {
	i := m.Instance
	switch {
	case m.Action == Signal:
		return signalled(i, true)
	case m.Action == Kill && answer.Killed:
		return func(tx *fsm.Tx) { reports.RecordFinishingKilled(tx, i.Group, i.ID, m.why) }
	case m.Action == Stop, m.Action == Kill:
		r := machineReport(i, answer)
		return func(tx *fsm.Tx) { recordStop(tx, r) }
	case m.Action == Remove:
		return deleted(i)
	case m.Action == Release:
		return released(i)
	case m.Action == Adopt && answer.State == providers.MachineRunning:
		return adopted(i, answer)
	case m.Action == Adopt:
		return m.launchFailed(note.MachineNotUp(answer.ID, answer.Message), nil)
	case m.Action == Ensure:
		r := machineReport(i, answer)
		return func(tx *fsm.Tx) { reports.RecordMachineCreated(tx, r) }
	case m.Action == Park && answer.State == providers.MachineParked:
		r := machineReport(i, answer)
		return func(tx *fsm.Tx) { reports.RecordMachineParked(tx, r) }
	case m.Action == Park && !ended(i, &answer):
		return m.Failure(note.StillRunning(), time.Second)
	case answer.State == providers.MachineRunning:
		r := machineReport(i, answer)
		return func(tx *fsm.Tx) { reports.RecordMachineRunning(tx, r) }
	case ended(i, &answer):
		return exited(i, answer)
	}
	return m.Failure(note.MachineStarting(), time.Second)
}

// failed returns the fact that follows from an error of the class.
func (m Machine) failed(answer providers.Machine, class providers.Class, err error) (fact Fact, unknown bool) {
	i := m.Instance
	if errors.Is(err, ErrCannotSignal) {
		return signalled(i, false), false
	}
	if m.Action == Remove && errors.Is(err, providers.ErrLeftAlone) {
		return func(tx *fsm.Tx) {
			if !reports.RecordMachineLeftAlone(tx, i.Group, i.ID) {
				m.Failure(note.Text(err.Error()), 0)(tx)
			}
		}, false
	}
	if errors.Is(err, ErrReclaimed) {
		return gone(i, true, ""), false
	}
	if errors.Is(err, providers.ErrUnlisted) {
		return func(tx *fsm.Tx) {
			m.Failure(note.Text(err.Error()), 0)(tx)
			reports.RecordMachineUnlisted(tx, i.Group, i.ID)
		}, false
	}
	if errors.Is(err, providers.ErrStopFailsToo) {
		r := m.effectFailure(note.Text(err.Error()), RetryAfter(err))
		r.StopFailsToo = true
		return func(tx *fsm.Tx) { reports.RecordEffectFailed(tx, r) }, class == providers.UnknownOutcome
	}
	switch class {
	case providers.OutOfCapacity, providers.QuotaExceeded, providers.InvalidConfiguration, providers.Unauthorized,
		providers.Conflict, providers.Failed, providers.StaleEpoch:
		return m.refused(class, err), false
	case providers.NotFound:
		return m.notFound(err), false
	case providers.Throttled:
		return m.throttled(answer, err), false
	case providers.UnknownOutcome:
		if m.keepsFailing(err) {
			return m.LaunchFailure(err), true
		}
		return m.Failure(note.Text(err.Error()), 0), true
	}
	return m.retry(err), false
}

// refused returns the fact that follows from a call that the platform has refused.
func (m Machine) refused(class providers.Class, err error) Fact {
	if m.repeatsStart() && class == providers.Unauthorized { // that says nothing about the machine, which may have a task
		return m.retry(err)
	}
	i := m.Instance
	switch m.Action {
	case Ensure, Start, Adopt, Resume:
		return m.LaunchFailure(err)
	case Park:
		return func(tx *fsm.Tx) { reports.RecordParkingFailed(tx, i.Group, i.ID, note.Text(err.Error())) }
	}
	return m.retry(err)
}

// notFound returns the fact that follows from a call for a machine that does not exist.
func (m Machine) notFound(err error) Fact {
	i := m.Instance
	switch m.Action {
	case Start, Park, Resume:
		return gone(i, true, note.Text(err.Error()))
	case Stop, Signal, Kill:
		return stopped(i)
	case Remove:
		return deleted(i)
	case Adopt:
		return m.LaunchFailure(err)
	case Release:
		return released(i)
	}
	return m.retry(err)
}

// throttled returns the fact that the call is repeated. A launch that waits for the platform does not time out meanwhile.
func (m Machine) throttled(answer providers.Machine, err error) Fact {
	i := m.Instance
	graceEnd := max(i.StateTime, autoscaling.TimeOf(answer.CreateTime)).Add(buildGrace)
	return func(tx *fsm.Tx) {
		m.retry(err)(tx)
		builds := answer.State == providers.MachineBuilding && tx.Now() < graceEnd
		if builds || errors.Is(err, providers.ErrBudgetSpent) {
			reports.RecordLaunchQueued(tx, i.Group, i.ID)
		}
	}
}

// retry returns the fact that the call is repeated after the pause that the provider asked for.
func (m Machine) retry(err error) Fact {
	return m.Failure(note.Text(err.Error()), RetryAfter(err))
}

// repeatsStart reports whether the call is the start of a machine that an earlier call may have started.
func (m Machine) repeatsStart() bool {
	i := m.Instance
	wasTried := i.Step == autoscaling.StepStart && i.Attempts > 0 && !i.ID.IsJob()
	mayRun := i.RunningSince != 0 || wasTried
	return m.Action == Start && mayRun
}

// buildGrace is for how long the creation of a machine does not count towards its launch timeout.
const buildGrace = 10 * time.Minute

// answeredRetries is how often a step of a launch is repeated after errors of the platform itself.
const answeredRetries = 3

// keepsFailing reports whether to give up a launch before its deadline. Its termination removes what is left.
func (m Machine) keepsFailing(err error) bool {
	e, ok := errors.AsType[*providers.Error](err)
	launches := m.Action == Ensure || m.Action == Start || m.Action == Resume
	return ok && e.Answered && launches && m.Instance.Attempts >= answeredRetries
}

// HostBroken returns the fact that the host is broken, or nil if the error does not say so.
func HostBroken(provider, host string, err error) Fact {
	if !errors.Is(err, providers.ErrHostBroken) {
		return nil
	}
	reason := note.Text(strings.TrimPrefix(err.Error(), "host "+host+": "))
	if errors.Is(err, providers.ErrCannotPublish) {
		reason = note.CannotPublish(reason)
	}
	return func(tx *fsm.Tx) { reports.RecordHostBroken(tx, provider, host, reason) }
}

// Failure returns the fact that the effect failed and is tried again after a pause.
func (m Machine) Failure(message note.Note, retryAfter time.Duration) Fact {
	r := m.effectFailure(message, retryAfter)
	return func(tx *fsm.Tx) { reports.RecordEffectFailed(tx, r) }
}

func (m Machine) effectFailure(message note.Note, retryAfter time.Duration) reports.EffectFailure {
	i := m.Instance
	return reports.EffectFailure{Group: i.Group, Instance: i.ID, State: i.State, Step: m.step(), Message: message, RetryAfter: retryAfter}
}

// LaunchFailure returns the fact that the launch failed, in this zone or altogether.
func (m Machine) LaunchFailure(err error) Fact {
	return m.launchFailed(note.Text(err.Error()), err)
}

func (m Machine) launchFailed(message note.Note, cause error) Fact {
	r := reports.LaunchFailure{
		Group: m.Instance.Group, Instance: m.Instance.ID, Message: message,
		OutOfCapacity: providers.ClassOf(cause) == providers.OutOfCapacity,
		QuotaExceeded: providers.ClassOf(cause) == providers.QuotaExceeded,
		Blocked:       errors.Is(cause, providers.ErrFrozen) || errors.Is(cause, providers.ErrIncidental),
		JobMayRun:     m.mayHaveStartedJob(cause),
	}
	failed := func(tx *fsm.Tx) { reports.RecordLaunchFailed(tx, r) }
	if errors.Is(cause, providers.ErrWrongArchitecture) {
		return afterMismatch(m.Instance, failed)
	}
	return failed
}

// afterMismatch returns the failure, preceded by the fact that the instance's host cannot run its image.
func afterMismatch(i *autoscaling.Instance, failure Fact) Fact {
	return func(tx *fsm.Tx) {
		lifecycle.RecordMismatch(tx, i.Group, i.ID, i.Host)
		failure(tx)
	}
}

// RetryAfter returns the pause that the provider asked for, or 0.
func RetryAfter(err error) time.Duration {
	if e, ok := errors.AsType[*providers.Error](err); ok {
		return e.RetryAfter
	}
	return 0
}

func machineReport(i *autoscaling.Instance, m providers.Machine) reports.Machine {
	return reports.Machine{
		Group: i.Group, Instance: i.ID, MachineID: m.ID, Addresses: m.Addresses, CreateTime: autoscaling.TimeOf(m.CreateTime),
		MinUptime: m.MinUptime, Published: publishedOf(&m), Check: machineChecks[m.Check], CheckMessage: note.Text(m.Message),
		ImageID: m.ImageID, ImageDigest: m.ImageDigest, ImageGone: m.ImageGone, Killed: m.Killed, Type: m.Type,
	}
}

var machineChecks = map[providers.MachineCheck]autoscaling.MachineCheck{
	providers.CheckStarting: autoscaling.CheckStarting,
	providers.CheckPassing:  autoscaling.CheckPassing,
	providers.CheckFailing:  autoscaling.CheckFailing,
}

// publishedOf returns nil for a machine that is reached at its own address.
func publishedOf(m *providers.Machine) *autoscaling.Published {
	if len(m.Endpoints) == 0 && !m.SharedAddress {
		return nil
	}
	clean := m.Clean()
	p := &autoscaling.Published{SharedAddress: clean.SharedAddress}
	for _, e := range clean.Endpoints {
		p.Endpoints = append(p.Endpoints, autoscaling.Endpoint(e))
	}
	return p
}

func gone(i *autoscaling.Instance, lost bool, message note.Note) Fact {
	r := reports.MachineGone{Group: i.Group, Instance: i.ID, Lost: lost, Message: message}
	return func(tx *fsm.Tx) { reports.RecordMachineGone(tx, r) }
}

func stopped(i *autoscaling.Instance) Fact {
	return func(tx *fsm.Tx) { reports.RecordMachineStopped(tx, i.Group, i.ID) }
}

func adopted(i *autoscaling.Instance, m providers.Machine) Fact {
	r := machineReport(i, m)
	return func(tx *fsm.Tx) { reports.RecordMachineAdopted(tx, r) }
}

func released(i *autoscaling.Instance) Fact {
	return func(tx *fsm.Tx) { reports.RecordMachineReleased(tx, i.Group, i.ID) }
}

func deleted(i *autoscaling.Instance) Fact {
	return func(tx *fsm.Tx) { reports.RecordMachineDeleted(tx, i.Group, i.ID) }
}
