package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// RemoveGone begins the removal of instances whose machines have ended. Unlike a replacement, it launches nothing.
func RemoveGone(tx *fsm.Tx, group autoscaling.UID, gone []autoscaling.InstanceID) {
	removeRestored(tx, group, gone, note.GoneSinceSaved())
}

func removeRestored(tx *fsm.Tx, group autoscaling.UID, ids []autoscaling.InstanceID, cause note.Note) {
	var a *autoscaling.Activity
	for _, id := range ids {
		i := LiveInstance(tx, group, id)
		if i == nil || !assess.IsStaying(i) {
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
func RecordInService(tx *fsm.Tx, group autoscaling.UID, machines []assess.ListedMachine) (rest []assess.ListedMachine) {
	g := *tx.Group(group)
	v := assess.ConfigurationOf(tx.Reader, &g)
	if v == nil || g.State == autoscaling.GroupDeleting {
		return machines
	}
	t, from := assess.TypesOf(v)[0], assess.StandingCapacity(tx.Reader, group)
	to := from
	var taken []assess.ListedMachine
	for _, m := range machines {
		if m.Provider != v.Template.Provider || to+assess.CapacityOf(t) > g.Max {
			rest = append(rest, m)
			continue
		}
		taken, to = append(taken, m), to+assess.CapacityOf(t)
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
func (l *launcher) instanceOf(m assess.ListedMachine) *autoscaling.Instance {
	zone := m.Zone
	if zone == "" {
		zone = zoneOfMachine(assess.WithZones(l.tx.Reader, l.group), m.MachineStatus, placement.Crowd{})
	}
	i := &autoscaling.Instance{
		InstanceSpec: l.spec(zone, assess.TypesOf(l.version)[0]), ID: m.Instance, Host: m.Host, Activity: l.activity.ID,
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
func RecordResumed(tx *fsm.Tx, group autoscaling.UID, machines []assess.ListedMachine, cover bool) {
	g := *tx.Group(group)
	if len(machines) == 0 || g.State == autoscaling.GroupDeleting {
		return
	}
	for _, m := range machines {
		i := LiveInstance(tx, group, m.Instance)
		if i == nil || !assess.IsStaying(i) { // as after LeaveOldCopies
			continue
		}
		c := *i
		c.State, c.Warm, c.Served = 0, false, true // the steps in between were taken in the time that is lost
		c.MachineRunning, c.Addresses, c.Published, c.Check = true, m.Addresses, m.Published, m.Check
		EnterStateUncounted(tx, &g, &c, autoscaling.InService, note.ResumedSinceSaved())
	}
	if to := min(assess.StandingCapacity(tx.Reader, group), g.Max); cover && to > g.Desired {
		MoveDesired(tx, &g, to, note.ResumedSinceSaved(), 0)
	}
}

// RecordStarted takes the launch of a machine that has served as a host to PENDING_PROCEED, where it joins again. A launch
// that ends in an earlier state is not drained.
func RecordStarted(tx *fsm.Tx, group autoscaling.UID, m assess.ListedMachine) {
	i := LiveInstance(tx, group, m.Instance)
	if i == nil || i.Joined || i.State >= autoscaling.PendingProceed {
		return
	}
	c := *i
	c.State = max(c.State, autoscaling.Pending) // the steps in between were taken in the time that is lost
	c.LaunchDeadline = tx.Now().Add(assess.LaunchTimeout(tx.Group(group).For(i)))
	c.MachineID = m.ID
	c.MachineCreateTime = m.CreateTime
	c.MachineRunning = true
	c.Host = m.Host
	c.Addresses = m.Addresses
	c.Published = m.Published
	c.Check = m.Check
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) {
		s.Zone = cmp.Or(m.Zone, s.Zone)
		s.InstanceType = cmp.Or(m.Type, s.InstanceType)
	})
	EnterState(tx, &c, autoscaling.PendingProceed, "")
}

// RecordOnStandby puts such instances on standby because their machines are off. A restored state cannot tell a crash from a
// person's work on a machine, so it keeps the disk. Convergence launches others in their place.
func RecordOnStandby(tx *fsm.Tx, group autoscaling.UID, machines []assess.ListedMachine) {
	for _, m := range machines {
		g, i := tx.Group(group), LiveInstance(tx, group, m.Instance)
		cause := note.Because(note.PutOnStandby("the restore", i.ID, g.ID), note.GoneSinceSaved())
		a := OpenActivity(tx, g, autoscaling.Activity{
			Kind: autoscaling.EnterStandby, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: cause,
			From: g.Desired, To: g.Desired,
		})
		EnterStandby(tx, g, i, a, cause)
		PutActivity(tx, a)
		EndRestartableMachine(tx, group, i.ID, note.MachineEnded(""))
		SettleActivity(tx, a.ID)
	}
}

// RecordWarmed records parked machines that the cluster launched for the group as instances of its warm pool, up to the
// pool's size.
func RecordWarmed(tx *fsm.Tx, group autoscaling.UID, machines []assess.ListedMachine) {
	g := *tx.Group(group)
	v, free := assess.ConfigurationOf(tx.Reader, &g), int(admission.RoomInWarmPool(tx.Reader, &g))
	if v == nil || g.State == autoscaling.GroupDeleting {
		return
	}
	var taken []assess.ListedMachine
	for _, m := range machines {
		if m.Provider == v.Template.Provider && len(taken) < free {
			taken = append(taken, m)
		}
	}
	if len(taken) == 0 {
		return
	}
	a := OpenWarmActivity(tx, &g, note.MachinesNewer(note.Machines(len(taken))))
	recordFirstUse(tx, &g, v)
	PutGroup(tx, &g)
	l := launcher{tx: tx, group: &g, activity: a, version: v}
	for _, m := range taken {
		i := l.instanceOf(m)
		i.Warm = true
		EnterStateUncounted(tx, &g, i, autoscaling.Warmed, note.MachineNewer())
		a.Launches++
		a.LaunchesDone++
	}
	PutActivity(tx, a)
	SettleActivity(tx, a.ID)
}
