package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// AssignHost places an instance that needs a host, in its own zone if possible. If no host has capacity,
// it cancels the launch. That is no failure: convergence says why the group waits, and launches later.
func AssignHost(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	g, i := tx.Group(group), LiveInstance(tx, group, id)
	if g == nil || i == nil || !assess.NeedsHost(tx.Reader, i) {
		return
	}
	c := *i
	if p, ok := firstPlacement(tx, g, i); ok {
		c.Host = p.Host
		c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Zone = p.Zone })
		tryHost(tx, i.Provider, p.Host)
		RecordVolumes(tx, g, &c)
		PutInstance(tx, &c)
		return
	}
	if id.IsJob() {
		EndJob(tx, i, autoscaling.JobFailed, admission.StartElsewhere(tx.Reader, i, tx.Now()).DescribeLack())
		return
	}
	activity, why := launchedBy(i), admission.StartElsewhere(tx.Reader, i, tx.Now()).DescribeLack()
	c.Moving = 0
	EnterState(tx, &c, firstStateOfFailure(c.State), why)
	cancelMove(tx, i, activity)
	SettleActivity(tx, activity)
}

// firstPlacement returns a zone and a host with capacity for the instance's type.
func firstPlacement(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) (autoscaling.Placement, bool) {
	v := tx.ConfigurationVersion(i.Configuration, i.Version)
	if v == nil {
		return autoscaling.Placement{}, false
	}
	types := []autoscaling.InstanceType{{Type: i.InstanceType}}
	hosts := admission.StartElsewhere(tx.Reader, i, tx.Now()).Hosts()
	return nextPlacement(assess.WithZones(tx.Reader, g), types, i.Zone, nil, hosts, i.Capacity(), isTiedToZone(tx, i))
}
