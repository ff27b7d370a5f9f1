package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// An instance joins the service names of its group at the end of step CHECK, and leaves them in step DRAIN.

// joinsNames reports whether the instance's launch includes the service names of its group.
func joinsNames(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g != nil && len(g.ServiceNames) > 0 && !i.Warm && !i.ID.IsJob()
}

// drainsNames reports whether relays may hold connections to the instance.
func drainsNames(i *autoscaling.Instance) bool { return i.MachineRunning && len(i.OpenPorts()) > 0 }

// followStep gives the instance the naming of the step that it begins.
func followStep(g *autoscaling.Group, i *autoscaling.Instance) {
	switch {
	case i.Step == autoscaling.StepCheck && joinsNames(g, i):
		moveNaming(i, autoscaling.AttachmentAdding)
	case i.Naming == nil:
	case i.Step == autoscaling.StepDrain && drainsNames(i):
		moveNaming(i, autoscaling.AttachmentDraining)
	case i.State == autoscaling.InService, i.State == autoscaling.PendingProceed && i.Step == autoscaling.StepNone:
		moveNaming(i, autoscaling.AttachmentActive)
	default:
		i.SetNaming(nil)
	}
}

func moveNaming(i *autoscaling.Instance, state autoscaling.AttachmentState) {
	i.SetNaming(&autoscaling.Naming{State: state, OpenPorts: i.OpenPorts()})
}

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

// mayServeUnnamed reports whether a launch that has timed out goes on, because it only waits for ports that it need
// not open, or for relays.
func mayServeUnnamed(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return AwaitsOnlyNames(g, i) && !MustAccept(r, g, i, UsualPorts(r, g))
}

// JoinNames ends step CHECK of an instance that AwaitsOnlyNames. c is the caller's own copy.
func JoinNames(tx *fsm.Tx, c *autoscaling.Instance) {
	ClearPortWait(c)
	FinishStep(tx, c, "")
}

// ClearPortWait removes the message that no port of the instance is open. c is the caller's own copy.
func ClearPortWait(c *autoscaling.Instance) {
	if c.HealthMessage().SameCode(note.AwaitsOpenPort("")) {
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = "" })
	}
}

// LeaveNames takes the instance from behind the names, and ends the step that waited only for them. c is the caller's
// own copy.
func LeaveNames(tx *fsm.Tx, c *autoscaling.Instance) {
	isChecked := AwaitsOnlyNames(tx.Group(c.Group), c)
	c.SetNaming(nil)
	ClearPortWait(c)
	isDrained := c.Step == autoscaling.StepDrain && !IsBehindBalancer(c)
	if isChecked || isDrained {
		FinishStep(tx, c, "")
		return
	}
	PutInstance(tx, c)
}

// IsBehindBalancer reports whether a pool may still send requests to the instance.
func IsBehindBalancer(i *autoscaling.Instance) bool {
	return HasBalancerIn(i, autoscaling.AttachmentAdding, autoscaling.AttachmentActive,
		autoscaling.AttachmentDraining, autoscaling.AttachmentRemoving)
}
