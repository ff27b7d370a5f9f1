package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Access says that an access list was written as a whole, and what that means for
// instances of one group. It names only instances that were waiting when the content
// was put together: a list that was written earlier proves nothing about an instance
// that asks now.
type Access struct {
	Group    autoscaling.UID
	Provider string
	List     string
	Added    []autoscaling.InstanceID // their addresses were in the content
	Removed  []autoscaling.InstanceID // their addresses were no longer in the content
}

// RecordAccess records which instances are in the list now, and which are out of it.
func RecordAccess(tx *fsm.Tx, r Access) {
	for _, id := range r.Added {
		if i := lifecycle.LiveInstance(tx, r.Group, id); i != nil {
			c := *i
			if lifecycle.MoveAccessList(&c, r.Provider, r.List, autoscaling.AttachmentAdding, autoscaling.AttachmentActive) {
				listAdded(tx, &c, r)
			}
		}
	}
	for _, id := range r.Removed {
		if i := lifecycle.LiveInstance(tx, r.Group, id); i != nil {
			c := *i
			if lifecycle.MoveAccessList(&c, r.Provider, r.List, autoscaling.AttachmentRemoving, autoscaling.AttachmentRemoved) {
				listRemoved(tx, &c, r)
			}
		}
	}
}

func listAdded(tx *fsm.Tx, c *autoscaling.Instance, r Access) {
	if c.Step == autoscaling.StepAllow && !assess.HasAccessListIn(c, autoscaling.AttachmentPending,
		autoscaling.AttachmentAdding) {
		lifecycle.FinishStep(tx, c, assess.AccessListNames(c))
		return
	}
	noteRefitted(tx, c, autoscaling.StepAllow, r.Provider, r.List)
	lifecycle.PutInstance(tx, c)
}

func listRemoved(tx *fsm.Tx, c *autoscaling.Instance, r Access) {
	if c.Step == autoscaling.StepRevoke && !assess.IsAttached(c) {
		lifecycle.FinishStep(tx, c, assess.AccessListNames(c))
		return
	}
	noteRefitted(tx, c, autoscaling.StepRevoke, r.Provider, r.List)
	lifecycle.ForgetRemovedAttachments(c)
	lifecycle.PutInstance(tx, c)
}

// noteRefitted records that an instance joined or left a pool or list because its group did.
func noteRefitted(tx *fsm.Tx, c *autoscaling.Instance, step autoscaling.Step, provider, name string) {
	if c.State == autoscaling.InService || assess.FollowsAccessLists(c.State) {
		what := note.Text(provider + "/" + name)
		lifecycle.AddTimelineEntry(tx, c, step, what)
		lifecycle.EmitInstanceEvent(tx, tx.Group(c.Group), c, autoscaling.EventInstanceStep, step, what)
	}
}
