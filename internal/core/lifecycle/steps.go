package lifecycle

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// How long a step of a removal may take before the instance goes on or is overdue.
// The steps of a launch share launch_timeout.
const (
	DeregisterPatience = 30 * time.Second
	StopPatience       = 60 * time.Second // beyond stop_timeout
	RemovalPatience    = 120 * time.Second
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
		return len(i.Addresses) > 0 && HasAccessListIn(i, autoscaling.AttachmentPending, autoscaling.AttachmentAdding)
	case autoscaling.StepStart:
		return !i.MachineRunning
	case autoscaling.StepRegister:
		return !Suspends(g, autoscaling.ProcessLoadBalancer) &&
			HasBalancerIn(i, autoscaling.AttachmentPending, autoscaling.AttachmentAdding, autoscaling.AttachmentRemoved)
	case autoscaling.StepCheck:
		isUnchecked := !i.ID.IsJob() && !PassedHealthChecks(g, i)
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
		return i.Joined || IsBehindBalancer(i) || drainsNames(i)
	case autoscaling.StepStop:
		return i.MachineID != "" && !i.Stopped && !i.HostLost && !leavesAlive(i)
	case autoscaling.StepPark:
		return i.State == autoscaling.Parking || IsStoppedByBackup(tx.Reader, i) || HasStopJobs(i)
	case autoscaling.StepBackup:
		return i.Restarts() && !i.MachineRunning
	case autoscaling.StepRevoke:
		return IsAttached(i)
	case autoscaling.StepDelete:
		return !leavesAlive(i) && !isFenced(tx.Reader, i)
	case autoscaling.StepRelease:
		return leavesAlive(i) && !i.Released
	}
	return false
}

// leavesAlive reports whether the instance's machine runs on after the instance leaves:
// it is detached, or it was attached and not entrusted.
func leavesAlive(i *autoscaling.Instance) bool {
	return i.State == autoscaling.Detaching || i.Origin == autoscaling.OriginAttached && !i.Entrusted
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
		if i.Joined {
			beginHostDrain(tx, i)
		}
	case autoscaling.StepStop:
		beginStop(tx, g, i)
	case autoscaling.StepPark:
		i.Deadline = now.Add(StopTimeout(i) + StopPatience)
	case autoscaling.StepBackup:
		i.Deadline = now.Add(MaxBackupStop)
	case autoscaling.StepRevoke:
		setLists(i, autoscaling.AttachmentRemoving, autoscaling.AttachmentAdding, autoscaling.AttachmentActive)
		setBalancers(i, autoscaling.AttachmentRemoving, autoscaling.AttachmentAdding, autoscaling.AttachmentActive,
			autoscaling.AttachmentDraining)
		i.Deadline = now.Add(RemovalPatience)
	case autoscaling.StepDelete, autoscaling.StepRelease:
		i.Deadline = now.Add(RemovalPatience)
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
			longest, draining = max(longest, DrainTimeout(b)), true
		}
	}
	if !draining {
		return DeregisterPatience
	}
	return longest
}

// PassedHealthChecks reports whether the pools that the instance is registered with,
// the platform, and the group's own probe, found it healthy.
func PassedHealthChecks(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if lacksHost(g, i) || i.Unseen() {
		return false
	}
	for _, b := range i.Balancers {
		if b.State == autoscaling.AttachmentActive && !b.Healthy {
			return false
		}
	}
	return !i.AwaitsMachineCheck() && (ProbeOf(g, i) == nil || i.ProbeHealthy)
}

// Probes reports whether the service probes the group's instances by itself.
func Probes(g *autoscaling.Group) bool {
	return g != nil && g.HealthCheck.Probe != nil && ChecksBy(g, autoscaling.HealthProbe)
}

// ChecksBy reports whether checks of the type decide about the health of the group's
// instances.
func ChecksBy(g *autoscaling.Group, t autoscaling.HealthType) bool {
	for _, h := range g.HealthCheck.Types {
		if h == t {
			return true
		}
	}
	return false
}

// LaunchTimeout returns the group's launch_timeout or its default.
func LaunchTimeout(g *autoscaling.Group) time.Duration {
	if g == nil || g.LaunchTimeout <= 0 {
		return autoscaling.DefaultGroupSpec().LaunchTimeout
	}
	return g.LaunchTimeout
}

// MinUptime returns how long a new machine of the group has to run before its instance
// may enter service. A provider's default leaves at least half of launch_timeout.
func MinUptime(g *autoscaling.Group, providers time.Duration) time.Duration {
	if g != nil && g.MinUptime != nil {
		return *g.MinUptime
	}
	return min(providers, LaunchTimeout(g)/2)
}

// Warmup returns how long a new instance of the group warms up.
func Warmup(g *autoscaling.Group) time.Duration {
	if g.DefaultWarmup > 0 {
		return g.DefaultWarmup
	}
	return g.DefaultCooldown
}

// StopTimeout returns the instance's stop_timeout or its default.
func StopTimeout(i *autoscaling.Instance) time.Duration {
	if i.StopTimeout > 0 {
		return i.StopTimeout
	}
	return autoscaling.DefaultStopTimeout
}

// DrainTimeout returns the balancer's drain_timeout or its default.
func DrainTimeout(b autoscaling.BalancerAttachment) time.Duration {
	if b.DrainTimeout > 0 {
		return b.DrainTimeout
	}
	return autoscaling.DefaultDrainTimeout
}
