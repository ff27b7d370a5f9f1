package reports

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// MayRevive reports whether the instance's machine has ended, and nothing final has followed from that. A single-use
// machine has had its task, and a host is fenced.
func MayRevive(r fsm.Reader, i *autoscaling.Instance) bool {
	stays := i.State == autoscaling.InService || i.State == autoscaling.Standby
	if !i.Stopped || !stays || i.ID.IsJob() {
		return false
	}
	g := r.Group(i.Group)
	return !g.SingleUse && g.HostGroup == nil
}

// RecordMachineRevived takes back the end of a machine that others have started again, and the verdict that it led to.
// It gets as long to pass its checks as a new machine.
func RecordMachineRevived(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || !MayRevive(tx.Reader, i) {
		return
	}
	c := *i
	c.MachineRunning = true
	c.Stopped = false
	c.StatusReason = ""
	c.GraceUntil = tx.Now().Add(graceOfBoot(tx.Group(group).For(i)))
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = "" })
	if c.UnhealthySource() == autoscaling.SourceProvider {
		c.Health = autoscaling.HealthHealthy
		c.SetUnhealthy("", "", 0)
		tx.Emit(lifecycle.InstanceEvent(tx, &c, autoscaling.EventInstanceHealth, note.Healthy()))
	}
	lifecycle.PutInstance(tx, &c)
}

func graceOfBoot(g *autoscaling.Group) time.Duration {
	if lifecycle.Probes(g) || lifecycle.ChecksBy(g, autoscaling.HealthBalancer) {
		return g.HealthCheck.GracePeriod + lifecycle.LaunchTimeout(g)
	}
	return g.HealthCheck.GracePeriod
}
