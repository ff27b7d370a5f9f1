package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Targets says that a pool serves a set of targets now, and what that means for
// instances of one group. It names instances as Access does.
type Targets struct {
	Group    autoscaling.UID
	Provider string
	Pool     string
	Added    []autoscaling.InstanceID
	Removed  []autoscaling.InstanceID
}

// RecordTargets records which instances are registered with the pool now, and which no
// longer are.
func RecordTargets(tx *fsm.Tx, r Targets) {
	for _, id := range r.Added {
		c, ok := moveTarget(tx, r.Group, id, r.Provider, r.Pool, autoscaling.AttachmentAdding, autoscaling.AttachmentActive)
		if !ok {
			continue
		}
		if c.Step == autoscaling.StepRegister &&
			!assess.HasBalancerIn(c, autoscaling.AttachmentPending, autoscaling.AttachmentAdding) {
			lifecycle.FinishStep(tx, c, assess.PoolNames(c))
			continue
		}
		noteRefitted(tx, c, autoscaling.StepRegister, r.Provider, r.Pool)
		lifecycle.PutInstance(tx, c)
	}
	for _, id := range r.Removed {
		c, ok := moveTarget(tx, r.Group, id, r.Provider, r.Pool, autoscaling.AttachmentRemoving, autoscaling.AttachmentRemoved)
		if !ok {
			continue
		}
		if (c.Step == autoscaling.StepDrain && !behindBalancer(c)) ||
			(c.Step == autoscaling.StepRevoke && !assess.IsAttached(c)) {
			lifecycle.FinishStep(tx, c, assess.PoolNames(c))
			continue
		}
		noteRefitted(tx, c, autoscaling.StepDrain, r.Provider, r.Pool)
		lifecycle.ForgetRemovedAttachments(c)
		lifecycle.PutInstance(tx, c)
	}
}

// Drained says that targets of a pool have no open requests any more.
type Drained struct {
	Group     autoscaling.UID
	Provider  string
	Pool      string
	Instances []autoscaling.InstanceID
}

// RecordDrained continues with taking drained targets out of the pool.
func RecordDrained(tx *fsm.Tx, r Drained) {
	for _, id := range r.Instances {
		c, ok := moveTarget(tx, r.Group, id, r.Provider, r.Pool, autoscaling.AttachmentDraining, autoscaling.AttachmentRemoving)
		if !ok {
			continue
		}
		if c.Step == autoscaling.StepDrain && !assess.HasBalancerIn(c, autoscaling.AttachmentDraining) {
			c.Deadline = tx.Now().Add(assess.DeregisterPatience)
		}
		lifecycle.PutInstance(tx, c)
	}
}

// moveTarget returns a copy of the live instance whose attachments to the pool in state
// from have moved to state to. It reports false if there is none.
func moveTarget(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, provider, pool string, from,
	to autoscaling.AttachmentState) (*autoscaling.Instance, bool) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil {
		return nil, false
	}
	c := *i
	moved := lifecycle.ChangeBalancer(&c, provider, pool, func(b *autoscaling.BalancerAttachment) bool {
		if b.State != from {
			return false
		}
		b.State = to
		return true
	})
	return &c, moved
}

// behindBalancer reports whether a pool or a relay may still send requests to the instance.
func behindBalancer(i *autoscaling.Instance) bool {
	return assess.IsBehindBalancer(i) || i.Naming != nil
}
