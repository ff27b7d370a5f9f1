package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/fsm"
)

// RecordLateTask gives a task that begins after the end of the instance's lifetime all the time for its renewals. Call it
// before the instance gets a protection with an expiry. i is the caller's own copy.
func RecordLateTask(tx *fsm.Tx, i *autoscaling.Instance) {
	isLate := i.LifetimeUntil != autoscaling.Never && tx.Now() >= i.LifetimeUntil
	if isLate && i.NextProtectionExpiry() == autoscaling.Never {
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.LateTaskTime = tx.Now() })
	}
}

// withdraw marks an instance that a refresh no longer wants, and that has a task. It finishes on standby, where it is no
// capacity, gets no requests, and leaves the surge to the next refresh.
func withdraw(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, why note.Note) {
	if i.WithdrawTime() != 0 && !replace.CanStepAside(g, i) {
		return // a repeated step has nothing to add
	}
	why = note.Withdrawn(why)
	c := *i
	if c.WithdrawTime() == 0 {
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.WithdrawTime = tx.Now() })
	}
	if !replace.CanStepAside(g, i) {
		c.StatusReason = why
		PutInstance(tx, &c)
		return
	}
	capacity := tx.Counts(g.UID).Capacity
	a := OpenActivity(tx, g, autoscaling.Activity{
		Kind: autoscaling.EnterStandby, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: why,
		From: capacity, To: capacity - i.Capacity(),
	})
	EnterStandby(tx, g, &c, a, why)
	PutActivity(tx, a)
	SettleActivity(tx, a.ID)
}
