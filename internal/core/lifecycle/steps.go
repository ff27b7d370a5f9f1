package lifecycle

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// nextStep returns the first step of the instance's state after done that has something
// to do; StepNone: there is none.
func nextStep(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, done autoscaling.Step) autoscaling.Step {
	steps := i.State.Steps()
	for _, s := range steps[positionAfter(steps, i, done):] {
		if isNeeded(tx, g, i, s) {
			return s
		}
	}
	return autoscaling.StepNone
}

// positionAfter returns the index behind done. ALLOW appears twice in a launch: for a
// machine that runs, it is the second one, after START.
func positionAfter(steps []autoscaling.Step, i *autoscaling.Instance, done autoscaling.Step) int {
	if done == autoscaling.StepNone {
		return 0
	}
	from := 0
	if done == autoscaling.StepAllow && i.MachineRunning {
		from = slices.Index(steps, autoscaling.StepStart)
	}
	for n := from; n < len(steps); n++ {
		if steps[n] == done {
			return n + 1
		}
	}
	return len(steps)
}

// isNeeded reports whether the step has something to do for the instance.
func isNeeded(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, s autoscaling.Step) bool {
	switch s {
	case autoscaling.StepCreate:
		return !i.HasMachine()
	case autoscaling.StepAllow:
		return len(i.Addresses) > 0 && assess.HasAccessListIn(i, autoscaling.AttachmentPending, autoscaling.AttachmentAdding)
	case autoscaling.StepStart:
		return !i.MachineRunning
	case autoscaling.StepRegister:
		return !assess.Suspends(g, autoscaling.ProcessLoadBalancer) &&
			assess.HasBalancerIn(i, autoscaling.AttachmentPending, autoscaling.AttachmentAdding, autoscaling.AttachmentRemoved)
	case autoscaling.StepCheck:
		isUnchecked := !i.ID.IsJob() && !assess.PassedHealthChecks(g, i)
		return isUnchecked || joinsNames(g, i)
	case autoscaling.StepHooks:
		if i.State == autoscaling.Pending {
			return needsStopJobs(tx, g, i)
		}
		return isHeldByHooks(tx, g, i)
	case autoscaling.StepDrain:
		if i.State == autoscaling.Pending && !i.Restarts() {
			return false
		}
		return hasHostToDrain(tx.Reader, g, i) || assess.IsBehindBalancer(i) || drainsNames(i)
	case autoscaling.StepStop:
		return i.MachineID != "" && !i.Stopped && !i.HostLost && !assess.LeavesAlive(i)
	case autoscaling.StepPark:
		return i.State == autoscaling.Parking || assess.IsStoppedByBackup(tx.Reader, i) || assess.HasStopJobs(i)
	case autoscaling.StepBackup:
		return i.Restarts() && !i.MachineRunning
	case autoscaling.StepRevoke:
		return assess.IsAttached(i)
	case autoscaling.StepDelete:
		return !assess.LeavesAlive(i) && !isFenced(tx.Reader, i)
	case autoscaling.StepRelease:
		return assess.LeavesAlive(i) && !i.Released
	}
	return false
}

// beginStep makes s the current step. It sets the step's deadline and the states of the
// attachments that the step changes.
func beginStep(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, s autoscaling.Step) {
	now := tx.Now()
	i.Step = s
	followStep(g, i)
	switch s {
	case autoscaling.StepCreate, autoscaling.StepStart, autoscaling.StepCheck:
		i.Deadline = i.LaunchDeadline
	case autoscaling.StepAllow:
		setLists(i, autoscaling.AttachmentAdding, autoscaling.AttachmentPending)
		i.Deadline = i.LaunchDeadline
	case autoscaling.StepRegister:
		setBalancers(i, autoscaling.AttachmentAdding, autoscaling.AttachmentPending, autoscaling.AttachmentRemoved)
		i.Deadline = i.LaunchDeadline
	case autoscaling.StepDrain:
		i.Deadline = now.Add(beginDrain(i))
		if hasHostToDrain(tx.Reader, g, i) {
			beginHostDrain(tx, i)
		}
	case autoscaling.StepStop:
		beginStop(tx, g, i)
	case autoscaling.StepPark:
		i.Deadline = now.Add(assess.StopTimeout(i) + assess.StopPatience)
	case autoscaling.StepBackup:
		i.Deadline = now.Add(assess.MaxBackupStop)
	case autoscaling.StepRevoke:
		setLists(i, autoscaling.AttachmentRemoving, autoscaling.AttachmentAdding, autoscaling.AttachmentActive)
		setBalancers(i, autoscaling.AttachmentRemoving, autoscaling.AttachmentAdding, autoscaling.AttachmentActive,
			autoscaling.AttachmentDraining)
		i.Deadline = now.Add(assess.RemovalPatience)
	case autoscaling.StepDelete, autoscaling.StepRelease:
		i.Deadline = now.Add(assess.RemovalPatience)
	case autoscaling.StepHooks:
		openWaits(tx, g, i)
	default:
		i.Deadline = 0
	}
}

// beginDrain asks the balancers to drain the instance and returns how long that may
// take. An instance whose machine does not run has no open requests and is taken out at
// once.
func beginDrain(i *autoscaling.Instance) time.Duration {
	if i.MachineRunning {
		setBalancers(i, autoscaling.AttachmentDraining, autoscaling.AttachmentAdding, autoscaling.AttachmentActive)
		SkipDrainsWithoutTarget(i)
	} else {
		setBalancers(i, autoscaling.AttachmentRemoving, autoscaling.AttachmentAdding, autoscaling.AttachmentActive,
			autoscaling.AttachmentDraining)
	}
	longest, draining := time.Duration(0), false
	for _, b := range i.Balancers {
		if b.State == autoscaling.AttachmentDraining {
			longest, draining = max(longest, assess.DrainTimeout(b)), true
		}
	}
	if !draining {
		return assess.DeregisterPatience
	}
	return longest
}
