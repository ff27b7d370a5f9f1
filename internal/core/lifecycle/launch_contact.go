package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// An instance that enters service removes the one that it replaces. Its machine may have frozen since its start, as during
// a hook. So it is held from its start on, until a listing or a check after its hooks shows the machine running.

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

// awaitsContact reports whether the launch has come to its last step, and nothing but the missing sighting is known against it.
func awaitsContact(i *autoscaling.Instance) bool {
	return i.Unseen() && i.Step == autoscaling.StepCheck && !i.FailsCheck()
}
