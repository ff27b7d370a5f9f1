package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// An instance that enters service removes the one that it replaces. Its machine may have frozen since its start, as during
// a hook. So if no check is going to find that out, its launch waits while its provider cannot show it running.

// NeedsContact reports whether only its provider vouches for a launching instance that ends another one.
func NeedsContact(r fsm.Reader, platform Platform, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	if g == nil || !IsFirstLaunch(i) || !i.MachineRunning || !EndsPredecessor(i) {
		return false
	}
	checks := func(b autoscaling.BalancerRef) bool { return platform.Pool(b.Provider, b.Pool).HasHealthCheck }
	isChecked := g.HostGroup != nil || ProbeOf(g, i) != nil || slices.ContainsFunc(g.Balancers, checks)
	return !isChecked && r.HasLevel(6)
}

// awaitsContact reports whether nothing but the lost contact is known against the launch.
func awaitsContact(i *autoscaling.Instance) bool {
	return i.Unreachable() && i.State.Launching() && !i.FailsCheck()
}
