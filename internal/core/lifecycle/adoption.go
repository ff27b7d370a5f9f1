package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// ListedMachine is a machine with the cluster's tag, as its provider lists it while the state is held.
type ListedMachine struct {
	MachineStatus
	Provider, Type string
	Group          string // full name; "" if the provider does not tell, or the machine was attached
	Ended, Parked  bool
	Restartable    bool // it outlasts its end, and people may start it again
	Published      *autoscaling.Published
	Check          autoscaling.MachineCheck
	ImageDigest    string
}

// RemoveGone begins the removal of instances whose machines have ended. Unlike a replacement, it launches nothing.
func RemoveGone(tx *fsm.Tx, group autoscaling.UID, gone []autoscaling.InstanceID) {
	removeRestored(tx, group, gone, note.GoneSinceSaved())
}

func removeRestored(tx *fsm.Tx, group autoscaling.UID, ids []autoscaling.InstanceID, cause note.Note) {
	var a *autoscaling.Activity
	for _, id := range ids {
		i := LiveInstance(tx, group, id)
		if i == nil || !IsStaying(i) {
			continue
		}
		if a == nil {
			a = OpenActivity(tx, tx.Group(group), autoscaling.Activity{
				Kind: autoscaling.Remove, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: cause,
			})
		}
		BeginRemoval(tx, tx.Group(group), disruption.Confirm(tx, i, disruption.Cleanup), a, cause)
	}
	if a != nil {
		PutActivity(tx, a)
		SettleActivity(tx, a.ID)
	}
}

// RecordInService records machines that the cluster launched for the group as its instances, under the ids that they have.
// It raises desired to cover them, and returns those that max_size or the group's configuration leaves no place for.
func RecordInService(tx *fsm.Tx, group autoscaling.UID, machines []ListedMachine) (rest []ListedMachine) {
	g := *tx.Group(group)
	v := ConfigurationOf(tx.Reader, &g)
	if v == nil || g.State == autoscaling.GroupDeleting {
		return machines
	}
	t, from := typesOf(v)[0], StandingCapacity(tx.Reader, group)
	to := from
	var taken []ListedMachine
	for _, m := range machines {
		if m.Provider != v.Template.Provider || to+capacityOf(t) > g.Max {
			rest = append(rest, m)
			continue
		}
		taken, to = append(taken, m), to+capacityOf(t)
	}
	if len(taken) == 0 {
		return rest
	}
	a := OpenActivity(tx, &g, autoscaling.Activity{
		Kind: autoscaling.Attach, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, From: from, To: to,
		Cause: note.MachinesNewer(note.Machines(len(taken))),
	})
	recordFirstUse(tx, &g, v)
	PutGroup(tx, &g)
	if to > g.Desired {
		MoveDesired(tx, &g, to, a.Cause, a.ID)
	}
	l := launcher{tx: tx, group: &g, activity: a, version: v}
	for _, m := range taken {
		i := l.instanceOf(m)
		if g.HostGroup != nil {
			i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Joined, s.InstanceType = true, cmp.Or(m.Type, s.InstanceType) })
		}
		i.Protected, i.MachineRunning, i.Served = g.NewInstancesProtected, true, true
		EnterStateUncounted(tx, &g, i, autoscaling.InService, note.MachineNewer())
		a.Launches++
		a.LaunchesDone++
	}
	PutActivity(tx, a)
	SettleActivity(tx, a.ID)
	return rest
}

// instanceOf returns the record of a machine that the state does not know. It has the first instance type.
func (l *launcher) instanceOf(m ListedMachine) *autoscaling.Instance {
	zone := m.Zone
	if zone == "" {
		zone = zoneOfMachine(WithZones(l.tx.Reader, l.group), m.MachineStatus, placement.Crowd{})
	}
	i := &autoscaling.Instance{
		InstanceSpec: l.spec(zone, typesOf(l.version)[0]), ID: m.Instance, Host: m.Host, Activity: l.activity.ID,
		MachineID: m.ID, MachineCreateTime: m.CreateTime, Addresses: m.Addresses, Published: m.Published, Check: m.Check,
		CreateTime: min(m.CreateTime, l.tx.Now()),
	}
	if m.ImageDigest != "" {
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.ImageDigest = m.ImageDigest })
	}
	if l.tx.HasServiceNames(l.group.Namespace) { // it is newer than the state, which has the names
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.NameUse = autoscaling.NameUseOf(&l.group.GroupSpec) })
	}
	return i
}

// RecordResumed puts instances of the warm pool in service whose machines were resumed after the state was saved. With
// cover, desired rises for them as far as max_size allows. Otherwise convergence drains what is too much.
func RecordResumed(tx *fsm.Tx, group autoscaling.UID, machines []ListedMachine, cover bool) {
	g := *tx.Group(group)
	if len(machines) == 0 || g.State == autoscaling.GroupDeleting {
		return
	}
	for _, m := range machines {
		i := LiveInstance(tx, group, m.Instance)
		if i == nil || !IsStaying(i) { // as after LeaveOldCopies
			continue
		}
		c := *i
		c.State, c.Warm, c.Served = 0, false, true // the steps in between were taken in the time that is lost
		c.MachineRunning, c.Addresses, c.Published, c.Check = true, m.Addresses, m.Published, m.Check
		EnterStateUncounted(tx, &g, &c, autoscaling.InService, note.ResumedSinceSaved())
	}
	if to := min(StandingCapacity(tx.Reader, group), g.Max); cover && to > g.Desired {
		MoveDesired(tx, &g, to, note.ResumedSinceSaved(), 0)
	}
}
