package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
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

// mayServeUnnamed reports whether a launch that has timed out goes on, because it only waits for ports that it need
// not open, or for relays.
func mayServeUnnamed(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return assess.AwaitsOnlyNames(g, i) && !assess.MustAccept(r, g, i, assess.UsualPorts(r, g))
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
	isChecked := assess.AwaitsOnlyNames(tx.Group(c.Group), c)
	c.SetNaming(nil)
	ClearPortWait(c)
	isDrained := c.Step == autoscaling.StepDrain && !assess.IsBehindBalancer(c)
	if isChecked || isDrained {
		FinishStep(tx, c, "")
		return
	}
	PutInstance(tx, c)
}

// maxFormerPorts bounds the record of an instance that is started again and again while a host is silent.
const maxFormerPorts = 1000

// Republish gives an instance other endpoints, and remembers the ports to which a relay may still lead. c is the
// caller's own copy.
func Republish(tx *fsm.Tx, c *autoscaling.Instance, published *autoscaling.Published) {
	was := *c
	c.Published = published
	losesPorts := was.SharesAddress() && len(was.Endpoints()) > 0 && !was.Published.Equal(published)
	if !losesPorts || !tx.HasServiceNames("") {
		return
	}
	former := assess.PortsSince(&was, assess.RelaysCurrentAt(tx.Reader, tx.Now()))
	former = former[max(0, len(former)-maxFormerPorts):]
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) {
		s.FormerPorts = &autoscaling.FormerPorts{Ports: former, Until: tx.Now()}
	})
}
