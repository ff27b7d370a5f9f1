package reports

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// MayRevive reports whether the instance's machine has ended, and nothing final has followed from that.
func MayRevive(r fsm.Reader, i *autoscaling.Instance) bool {
	stays := i.State == autoscaling.InService || i.State == autoscaling.Standby
	if !i.Stopped || !stays || i.ID.IsJob() {
		return false
	}
	return assess.ReusesMachines(r.Group(i.Group))
}

// RecordMachineRevived takes back the end of a machine that others have started again, and the verdict that it led to.
// What checks have found before says nothing now.
func RecordMachineRevived(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || !MayRevive(tx.Reader, i) {
		return
	}
	c := *i
	lifecycle.ReviveMachine(tx, &c)
	forgetChecks(tx, &c)
	lifecycle.PutInstance(tx, &c)
}

// forgetChecks drops the results of the probe and the pools, and ends the grace period, in which no new one would count.
func forgetChecks(tx *fsm.Tx, c *autoscaling.Instance) {
	failed := c.FailsCheck()
	c.GraceUntil = min(c.GraceUntil, tx.Now())
	c.ProbeChecked = false
	c.ProbeHealthy = false
	c.Balancers = slices.Clone(c.Balancers)
	for n := range c.Balancers {
		c.Balancers[n].Checked = false
		c.Balancers[n].Healthy = false
	}
	trackFailure(tx, c, failed)
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Revived = true })
	endUnchecked(tx, c)
}

// endUnchecked drops the mark of a machine that runs again, once no check is outstanding.
func endUnchecked(tx *fsm.Tx, c *autoscaling.Instance) {
	if c.Revived() && !assess.RunsAgainUnchecked(tx.Group(c.Group), c) {
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Revived = false })
	}
}
