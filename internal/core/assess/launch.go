package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// This file judges a launch: whether it has succeeded, and how it has failed. A new instance that enters service removes
// the one that it replaces, but its machine may have frozen since its start, as during a hook. So it waits for contact: a
// listing by the provider, or a check, that shows the machine running after its hooks.

// NeedsContact reports whether the instance is launching, has started, and will end another one. A host has to join instead.
func NeedsContact(r fsm.Reader, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	return g != nil && g.HostGroup == nil && IsFirstLaunch(i) && i.MachineRunning && EndsPredecessor(i)
}

// IsFoundHealthy reports whether the probe, or a pool that has a check, has found the launching instance healthy.
func IsFoundHealthy(platform Platform, i *autoscaling.Instance) bool {
	passes := func(b autoscaling.BalancerAttachment) bool {
		return b.Checked && b.Healthy && platform.Pool(b.Provider, b.Pool).HasHealthCheck
	}
	passesProbe := i.ProbeChecked && i.ProbeHealthy
	return passesProbe || slices.ContainsFunc(i.Balancers, passes)
}

// AwaitsContact reports whether the launch is at its last step, fails no check, and has yet to be seen running again.
func AwaitsContact(i *autoscaling.Instance) bool {
	return i.Unseen() && i.Step == autoscaling.StepCheck && !i.FailsCheck()
}

// HasStartedNoProgram reports whether a launch has failed before its program ran, so that the host may be at fault: creating or
// starting the machine timed out, or the provider returned an error, which is a reason without a code.
func HasStartedNoProgram(reason note.Note) bool {
	if values, _ := reason.Find(note.StepTimedOut("", "", "")); len(values) > 0 {
		step := values[0].String()
		return step == autoscaling.StepCreate.String() || step == autoscaling.StepStart.String()
	}
	return reason.Code() == ""
}

// IsWorker reports whether nothing expects the instance to respond. A server that exits early has failed, whatever its
// exit status.
func IsWorker(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return len(g.Balancers) == 0 && ProbeOf(g, i) == nil && i.Check == autoscaling.CheckNone
}

// HasFailures reports whether the group remembers failed launches, which lifecycle.ResetLaunchFailures would forget.
func HasFailures(r fsm.Reader, g *autoscaling.Group) bool {
	counted := g.LaunchFailures + g.WarmFailures + g.WarmRemovals.Count + g.Uses().FutileWaves
	return counted > 0 || len(g.Backoffs)+len(g.Mismatches)+len(g.Reclaims) > 0 || HasWaste(r, g)
}

// IsFirstLaunch reports whether the instance was launched to serve, and has not served yet.
func IsFirstLaunch(i *autoscaling.Instance) bool {
	return i.State.Launching() && !i.Served && !i.Warm && i.Origin != autoscaling.OriginAttached
}

// EndsPredecessor reports whether another instance is to leave when this one enters service.
func EndsPredecessor(i *autoscaling.Instance) bool {
	return i.Replaces != "" && !i.Canary && i.WithdrawTime() == 0
}
