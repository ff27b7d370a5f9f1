package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Service names let other programs reach a group's instances through relays. This file says which ports of an instance
// they lead to, and when a launch waits for them.

// AwaitsOnlyNames reports whether the instance has passed its health checks, and enters service once the relays lead
// to it.
func AwaitsOnlyNames(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return i.Step == autoscaling.StepCheck && i.Naming.Is(autoscaling.AttachmentAdding) && PassedHealthChecks(g, i)
}

// NamedPorts returns the sorted ports that the names of the instance's group may lead to: those of its configuration
// and of its endpoints.
func NamedPorts(r fsm.Reader, i *autoscaling.Instance) (ports []int32) {
	if v := r.ConfigurationVersion(i.Configuration, i.Version); v != nil {
		ports = append(ports, v.Template.Ports...)
	}
	for _, e := range i.Endpoints() {
		ports = append(ports, e.Port)
	}
	slices.Sort(ports)
	return slices.DeleteFunc(slices.Compact(ports), func(port int32) bool {
		_, _, reached := i.Reach(port)
		return !reached
	})
}

// UsualPorts returns the ports that are open on all instances of the group that are in service.
func UsualPorts(r fsm.Reader, g *autoscaling.Group) (usual []int32) {
	isFirst := true
	for i := range r.Instances(g.UID) {
		switch {
		case i.State != autoscaling.InService:
		case isFirst:
			usual = slices.Clone(i.OpenPorts())
			isFirst = false
		default:
			usual = slices.DeleteFunc(usual, func(port int32) bool { return !slices.Contains(i.OpenPorts(), port) })
		}
	}
	return usual
}

// MustAccept reports whether the launch fails unless a port opens: the instance is to take the place of others that
// accept connections. usual are the group's UsualPorts.
func MustAccept(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, usual []int32) bool {
	replaces := i.Replaces != "" || g.Refresh.Runs()
	return replaces && len(usual) > 0 && len(i.OpenPorts()) == 0 && len(NamedPorts(r, i)) > 0
}

// IsBehindBalancer reports whether a pool may still send requests to the instance.
func IsBehindBalancer(i *autoscaling.Instance) bool {
	return HasBalancerIn(i, autoscaling.AttachmentAdding, autoscaling.AttachmentActive,
		autoscaling.AttachmentDraining, autoscaling.AttachmentRemoving)
}
