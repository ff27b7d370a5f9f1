package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// AttachMachines records one INITIAL instance for each machine as part of activity
// a, and counts it in a.Launches. g is the group as it was put.
func AttachMachines(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity, machines []assess.MachineStatus, entrusted, runHooks bool,
	why note.Note) {
	v := assess.ConfigurationOf(tx.Reader, g)
	crowd := admission.CrowdOf(tx.Reader, g.UID, nil)
	balancers, lists := newAttachments(g, v)
	for _, m := range machines {
		i := autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{
				Group: g.UID, Zone: zoneOfMachine(assess.WithZones(tx.Reader, g), m, crowd), Provider: v.Template.Provider, Weight: 1,
				Origin: autoscaling.OriginAttached, StopTimeout: v.Template.StopTimeout, HeedsCheck: v.HeedsCheck,
			},
			ID: tx.NewInstanceID(), Host: m.Host, Activity: a.ID, Protected: g.NewInstancesProtected,
			Entrusted: entrusted, RunHooks: runHooks,
			MachineID: m.ID, MachineCreateTime: m.CreateTime,
			Balancers: balancers, AccessLists: lists,
			CreateTime: tx.Now(),
		}
		crowd[i.Zone] += i.Capacity()
		a.Launches++
		EnterStateUncounted(tx, g, &i, autoscaling.Initial, why)
	}
}

// zoneOfMachine returns the machine's zone or, if the group does not have it, the
// zone that the next launch would use.
func zoneOfMachine(g *autoscaling.Group, m assess.MachineStatus, crowd placement.Crowd) string {
	if g.HasZone(m.Zone) {
		return m.Zone
	}
	zones := make([]string, len(g.Zones))
	for n, z := range g.Zones {
		zones[n] = z.Name
	}
	return placement.PickZone(g.ZonePolicy, zones, crowd)
}

// lowerAfterFailedAttach takes back what the attachment of the instance has added to desired, so that nothing is launched
// for it. It removes no other instance, even if desired was lowered meanwhile.
func lowerAfterFailedAttach(tx *fsm.Tx, i *autoscaling.Instance, activity autoscaling.ActivityID) {
	if a := tx.Activity(activity); a == nil || a.Kind != autoscaling.Attach {
		return
	}
	g := *tx.Group(i.Group)
	to := max(g.Desired-i.Capacity(), g.Min, assess.StandingCapacity(tx.Reader, g.UID))
	if to < g.Desired {
		ShiftDesired(tx, &g, to, note.AttachFailed(i.MachineID), activity)
	}
}
