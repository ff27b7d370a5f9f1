package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// seen compares a listed machine with its instance. It returns nil if they agree.
func seen(v fsm.Reader, i *autoscaling.Instance, m *providers.Machine) Fact {
	switch {
	case i.AwaitsListing():
		r := machineReport(i, m.Clean())
		return func(tx *fsm.Tx) { reports.RecordMachineCreated(tx, r) }
	case m.State == providers.MachineBuilding:
		return nil
	case ended(i, m) && assess.HasStopJobs(i): // step PARK keeps the machine
		return nil
	case ended(i, m) && i.MachineID != "" && !i.Stopped:
		return exited(i, m.Clean())
	case i.Origin == autoscaling.OriginAttached && !i.Adopted && m.State == providers.MachineRunning:
		return adopted(i, m.Clean())
	case m.State == providers.MachineRunning && !i.Warm && assess.LeavesUnstarted(v, i): // a warm one may be parked by now
		r := machineReport(i, m.Clean())
		return func(tx *fsm.Tx) { reports.RecordMachineLaunched(tx, r, r) }
	case m.State == providers.MachineRunning && (reports.HasMoved(i, m.Addresses) ||
		reports.HasOtherEndpoints(i, publishedOf(m)) || reports.HasOtherCheck(i, machineChecks[m.Check])):
		r := machineReport(i, m.Clean())
		return func(tx *fsm.Tx) {
			reports.RecordAddresses(tx, r)
			reports.RecordEndpoints(tx, r)
			reports.RecordMachineCheck(tx, r)
		}
	case i.State != autoscaling.Pending || i.Origin == autoscaling.OriginAttached:
		return nil
	case m.State == providers.MachineCreated && getsFiles(v, i):
		return nil // Ensure writes them after the creation, so only its result ends the step
	}
	made, runs := i.Step == autoscaling.StepCreate, i.Step == autoscaling.StepStart && m.State == providers.MachineRunning
	if !made && (!runs || i.MachineRunning && len(m.Addresses) == 0) {
		return nil
	}
	r := machineReport(i, m.Clean())
	r.Adopted = true
	if made {
		return func(tx *fsm.Tx) { reports.RecordMachineCreated(tx, r) }
	}
	return func(tx *fsm.Tx) { reports.RecordMachineRunning(tx, r) }
}

func getsFiles(r fsm.Reader, i *autoscaling.Instance) bool {
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	isConfigured := v != nil && len(v.Template.Files) > 0
	return isConfigured || i.TokenKey != 0 || i.Warm
}

// ended reports whether the machine never runs again. A parked machine counts as stopped unless the service has parked
// it: it is removed, and its instance replaced.
func ended(i *autoscaling.Instance, m *providers.Machine) bool {
	return m.State == providers.MachineStopped || m.State == providers.MachineParked && !i.MayBeParked()
}

// startedByOthers returns what to write if a machine runs that the state has as ended or parked. sure is false if the
// listing may be older than that record.
func (l *Listing) startedByOthers(i *autoscaling.Instance, m *providers.Machine) (f Fact, sure bool) {
	mayRunAgain := m.Restartable && m.State == providers.MachineRunning && !m.InDoubt && m.ID == i.MachineID
	if !mayRunAgain || !reports.MayRevive(l.Now.Reader, i) {
		return l.unparked(i, m)
	}
	if host := l.Covering(i.Host); host != nil {
		was := host.Before.Instance(i.Group, i.ID)
		sure = was != nil && was.Stopped
	}
	return func(tx *fsm.Tx) { reports.RecordMachineRevived(tx, i.Group, i.ID) }, sure
}

// unparked returns what to write if the machine of a WARMED instance runs: another program has resumed it, or the state
// was restored. It would work without being counted or checked. sure is false if the listing may be older than the parking.
func (l *Listing) unparked(i *autoscaling.Instance, m *providers.Machine) (f Fact, sure bool) {
	if i.State != autoscaling.Warmed || m.State != providers.MachineRunning {
		return nil, false
	}
	same := func(other *autoscaling.Instance) bool {
		return other != nil && other.State == autoscaling.Warmed && other.StateTime == i.StateTime
	}
	host := l.Covering(i.Host)
	return func(tx *fsm.Tx) {
		if now := tx.Instance(i.Group, i.ID); same(now) {
			lifecycle.FailWarm(tx, now, note.WarmRuns())
		}
	}, host != nil && same(host.Before.Instance(i.Group, i.ID))
}

// predatesResume reports whether the listed machine may be from before the instance's last resume had ended. It may
// be listed as running although it is parked, or as parked although it runs. Its end is certain, except around a
// backup's stop, which starts a machine again that a job has ended.
func (l *Listing) predatesResume(i *autoscaling.Instance, m *providers.Machine) bool {
	wasParked := i.Resumed() || i.StoppedFor != ""
	isStopped := m.State == providers.MachineStopped
	hasEndedForGood := isStopped && i.StoppedFor == ""
	if !wasParked || hasEndedForGood {
		return false
	}
	host := l.Covering(i.Host)
	if host == nil {
		return true
	}
	was := host.Before.Instance(i.Group, i.ID)
	if was == nil || was.Activity != i.Activity || was.StoppedFor != i.StoppedFor {
		return true
	}
	wasStopping := was.Restarts() && was.Step != autoscaling.StepStart
	showsLostResume := m.State == providers.MachineRunning && assess.LeavesUnstarted(l.Now.Reader, i) // no call repeats it
	isUnconfirmed := !was.MachineRunning && !showsLostResume && !isStopped
	return wasStopping || isUnconfirmed
}

// predatesReturn reports whether the listing began before the instance left standby, where its machine may have been off.
func (l *Listing) predatesReturn(i *autoscaling.Instance) bool {
	host := l.Covering(i.Host)
	if host == nil || i.State == autoscaling.Standby {
		return false
	}
	was := host.Before.Instance(i.Group, i.ID)
	return was != nil && was.State == autoscaling.Standby
}

// expected reports whether the instance's machine should be listed.
func expected(i *autoscaling.Instance) bool {
	mayExist := !i.Stopped || i.MachineRemains()
	return !i.State.Final() && i.HasMachine() && mayExist && i.Step != autoscaling.StepRelease &&
		(i.State != autoscaling.TerminatingProceed || i.Step == autoscaling.StepStop)
}

// IsStranger reports whether the service may remove a machine that has no live instance.
// The machine must have had none before the listing began either: an instance may have
// ended during the listing. Machines that were released alive, or attached without being
// entrusted, are never removed. Neither are machines of another incarnation of the state,
// which may be the valid one, unless the state was adopted from it and knows their instances,
// or a caller had the machine removed.
func IsStranger(before fsm.View, provider string, m providers.Machine, incarnation string) bool {
	if before.Released(provider, m.ID) != nil {
		return false
	}
	i := before.FindInstance(autoscaling.InstanceID(m.Instance))
	if m.Incarnation != incarnation && !isContinued(before, m) {
		return !isLive(before, instanceOf(&m)) && isCondemned(before, provider, m)
	}
	switch {
	case i == nil:
		return true
	case i.State == autoscaling.Detached:
		return false
	case i.Origin == autoscaling.OriginAttached && !i.Entrusted:
		return false
	}
	return i.State.Final()
}

// IsUnrecorded reports whether the machine is of an earlier incarnation, and only a caller can decide about it: it was
// abandoned, or the adopted state does not know it.
func IsUnrecorded(before fsm.View, provider string, m providers.Machine, incarnation string) bool {
	isOwn := m.Incarnation == incarnation || isContinued(before, m)
	return !isOwn && before.Released(provider, m.ID) == nil && !isLive(before, instanceOf(&m))
}

// isContinued reports whether the state was adopted from the machine's incarnation, and knows its instance.
func isContinued(v fsm.View, m providers.Machine) bool {
	return isAdopted(v, m) && v.FindInstance(autoscaling.InstanceID(m.Instance)) != nil
}

// isCondemned reports whether a caller had the machine removed.
func isCondemned(v fsm.View, provider string, m providers.Machine) bool {
	o := v.Orphan(provider, autoscaling.InstanceID(m.Instance))
	return o != nil && o.RemoveAfter != 0 && o.MachineID == m.ID
}

// isAdopted reports whether a machine was made in an incarnation that the present one continues.
func isAdopted(v fsm.View, m providers.Machine) bool {
	return v.Cluster() != nil && slices.Contains(v.Cluster().AcceptedIncarnations, autoscaling.UID(m.Incarnation))
}
