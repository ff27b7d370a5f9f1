package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// NeedsHost reports whether the instance's machine cannot be created before AssignHost: the instance was
// recorded before the hosts of its provider were known.
func NeedsHost(r fsm.Reader, i *autoscaling.Instance) bool {
	if i.Host != "" || !AwaitsMachine(i) {
		return false
	}
	for h := range r.Hosts(i.Provider) {
		if !h.Missing {
			return true
		}
	}
	return r.TakesHosts(i.Provider)
}

// AwaitsMachine reports whether a machine is still to be created for the instance.
func AwaitsMachine(i *autoscaling.Instance) bool {
	return i.Origin != autoscaling.OriginAttached &&
		(i.State == autoscaling.Initial || i.State == autoscaling.Pending && i.Step == autoscaling.StepCreate)
}

// AssignHost places an instance that needs a host, in its own zone if possible. If no host has capacity,
// it cancels the launch. That is no failure: convergence says why the group waits, and launches later.
func AssignHost(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	g, i := tx.Group(group), LiveInstance(tx, group, id)
	if g == nil || i == nil || !NeedsHost(tx.Reader, i) {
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
		EndJob(tx, i, autoscaling.JobFailed, startElsewhere(tx.Reader, i, tx.Now()).describeLack())
		return
	}
	activity, why := launchedBy(i), startElsewhere(tx.Reader, i, tx.Now()).describeLack()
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
	hosts := startElsewhere(tx.Reader, i, tx.Now()).hosts()
	return nextPlacement(WithZones(tx.Reader, g), types, i.Zone, nil, hosts, i.Capacity(), isTiedToZone(tx, i))
}
