package lifecycle

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// HostDrainTimeout is when the drain of a leaving host is forced, or else reported as blocked.
const HostDrainTimeout = 10 * time.Minute

// RegisterHostGroup makes a new group that of its provider.
func RegisterHostGroup(tx *fsm.Tx, g *autoscaling.Group) {
	c := *tx.Cluster()
	c.HostGroups = maps.Collect(maps.All(c.HostGroups))
	c.HostGroups[g.HostGroup.Provider] = string(g.UID)
	tx.PutCluster(&c)
}

// SetHostCount sets the desired capacity of a host group, within its bounds. g is the caller's own copy.
func SetHostCount(tx *fsm.Tx, g *autoscaling.Group, n int32, why note.Note, by autoscaling.ActivityID) {
	if n = min(max(n, g.Min), g.Max); n != g.Desired {
		MoveDesired(tx, g, n, why, by)
	}
}

// OpenHostActivity opens an activity in which the host group gains or loses hosts. g is the caller's own copy.
func OpenHostActivity(tx *fsm.Tx, g *autoscaling.Group, change int, cause note.Note) *autoscaling.Activity {
	from, kind := assess.StandingCapacity(tx.Reader, g.UID), autoscaling.ScaleOut
	if change < 0 {
		kind = autoscaling.Remove // SCALE_IN is left to a lower max_size, which forces drains
	}
	a := OpenActivity(tx, g, autoscaling.Activity{
		Kind: kind, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, From: from, To: from + int32(change), Cause: cause,
	})
	PutGroup(tx, g)
	SetHostCount(tx, g, a.To, cause, a.ID)
	return a
}

// BuyHosts launches the hosts in one activity.
func BuyHosts(tx *fsm.Tx, g autoscaling.Group, purchases []hostplan.Purchase) {
	var reasons []any
	for _, p := range purchases {
		if len(reasons) < admission.MaxHostsNamed && !slices.Contains(reasons, any(p.Why)) {
			reasons = append(reasons, p.Why)
		}
	}
	offers := admission.MarketOf(tx.Reader, &g, tx.Now()).All
	a := OpenHostActivity(tx, &g, len(purchases), note.BuysHosts(append([]any{len(purchases)}, reasons...)...))
	if l := prepareLaunch(tx, &g, a); l != nil {
		for _, p := range purchases {
			l.unsuitable = nil
			for _, o := range offers {
				if !p.For.Suits(o.Shape) {
					l.unsuitable = append(l.unsuitable, autoscaling.Placement{Zone: o.Zone, InstanceType: o.Type})
				}
			}
			l.launch(p.Zone, autoscaling.InstanceType{Type: p.Type, Weight: 1}, "")
		}
	}
	PutGroup(tx, &g)
	PutActivity(tx, a)
	SettleActivity(tx, a.ID)
}

// placeSuccessor returns a zone and type that can take all on the host, if there is one. It prefers the same zone.
func (l *launcher) placeSuccessor(host, plannedZone, plannedType string) (zone, instanceType string) {
	r, provider := l.tx.Reader, l.group.HostGroup.Provider
	taken, _ := r.HostUse("", provider, host)
	offers := admission.MarketOf(r, admission.LaunchingFor(l.group, l.activity), l.tx.Now()).Offers
	for i := range r.InstancesOnHost(provider, host) {
		if v := assess.ConfigurationOf(r, r.Group(i.Group)); v != nil {
			all := admission.WorkloadOf(r, l.group.HostGroup, r.Group(i.Group), v)
			all.Size = taken
			offers = slices.DeleteFunc(offers, func(o hostplan.Offer) bool { return !all.Suits(o.Shape) })
		}
	}
	if len(offers) == 0 {
		return plannedZone, plannedType
	}
	zone = r.Instance(l.group.UID, autoscaling.InstanceID(host)).Zone
	best := offers[max(0, slices.IndexFunc(offers, func(o hostplan.Offer) bool { return o.Zone == zone }))]
	return best.Zone, best.Type
}

// hasHostToDrain reports whether a host's record has the instance's id. The instance need not be Joined: a restore keeps
// the hosts, and may set their instances back to before the join.
func hasHostToDrain(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g.HostGroup != nil && r.Host(g.HostGroup.Provider, string(i.ID)).IsBought()
}

// beginHostDrain closes the host of an instance that begins to leave. upkeep.TendHosts ends the step.
func beginHostDrain(tx *fsm.Tx, i *autoscaling.Instance) {
	i.Deadline = tx.Now().Add(HostDrainTimeout)
	i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Joined = true })
	h := *assess.HostOf(tx.Reader, i)
	h.BeginLeaving(autoscaling.HostDrain{StartTime: tx.Now(), Deadline: i.Deadline, Reason: "its machine is given back"})
	h.Bought.Stays = note.HostEmpties()
	h.UpdateTime = tx.Now()
	tx.PutHost(&h)
}

// ForceHostDrain gives what is on a leaving host HostDrainTimeout from now, however long it has been drained.
func ForceHostDrain(tx *fsm.Tx, h autoscaling.Host) {
	h.ForceDrain(tx.Now().Add(HostDrainTimeout))
	h.UpdateTime = tx.Now()
	tx.PutHost(&h)
}

// EnforceLowerMax forces the drains that are under way if a host group's max_size has fallen below its machines.
func EnforceLowerMax(tx *fsm.Tx, g *autoscaling.Group, oldMax int32) {
	if g.HostGroup == nil || g.Max >= min(oldMax, tx.Counts(g.UID).Live) {
		return
	}
	for _, h := range slices.Collect(tx.Hosts(g.HostGroup.Provider)) {
		if h.Bought.Leaving && !h.Drain.Force {
			ForceHostDrain(tx, *h)
		}
	}
}
