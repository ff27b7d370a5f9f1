package fsm

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
)

// tally has the numbers of live instances that an activity waits for.
type tally struct{ launching, leaving int32 }

// waitsFor returns the activity that waits for the instance to be launched and the one that
// waits for it to leave, or 0. For an instance that was in service before, a launch is a
// move out of standby, and a move into standby is a way to leave.
func waitsFor(i *autoscaling.Instance) (launched, left autoscaling.ActivityID) {
	switch {
	case i.Leaving != 0:
		left = i.Leaving
	case i.State == autoscaling.EnteringStandby:
		left = i.Moving
	}
	switch {
	case !i.Arriving():
	case !i.Served:
		launched = i.Activity
	default:
		launched = i.Moving
	}
	return launched, left
}

// groupActivities checks the group's activities and the instances that they wait for.
func (c *check) groupActivities(s *shard) {
	group := c.where
	waits := map[autoscaling.ActivityID]tally{}
	for _, i := range s.live.all(c.st.mutable) {
		launched, left := waitsFor(i)
		if launched != 0 {
			t := waits[launched]
			t.launching++
			waits[launched] = t
		}
		if left != 0 {
			t := waits[left]
			t.leaving++
			waits[left] = t
		}
		if d := i.RemovalDeadline(); d != nil && d.Activity != left {
			t := waits[d.Activity]
			t.leaving++
			waits[d.Activity] = t
		}
	}
	running := 0
	for id, k := range s.activities.all(c.st.mutable) {
		c.activities++
		a := k.get(activityCodec)
		c.where = fmt.Sprintf("%s, activity %d", group, id)
		c.must(a.ID == id && a.Group == s.record.UID, "the record has number %d and group %q", a.ID, a.Group)
		at, _ := c.st.activities.get(id)
		c.must(at == s.record.UID, "the index has group %q", at)
		c.must(id <= c.st.lastActivity, "the number exceeds the last one given, %d", c.st.lastActivity)
		indexed, isRunning := s.running.get(id)
		if a.Status == autoscaling.ActivityInProgress {
			running++
			c.must(isRunning && indexed == a, "IN_PROGRESS, but missing in the index of running activities")
			c.must(a.EndTime == 0, "IN_PROGRESS, but has the end time %s", a.EndTime)
		} else {
			c.must(a.Status != "", "the status is missing")
			c.must(k.past != "", "%s, but not encoded", a.Status)
		}
		c.activity(s, a, waits[id])
		delete(waits, id)
	}
	c.where = group
	c.must(running == s.running.len(), "%d activities are IN_PROGRESS, the index has %d", running, s.running.len())
	for _, i := range s.live.all(c.st.mutable) {
		launched, left := waitsFor(i)
		if _, unknown := waits[left]; unknown {
			c.must(false, "instance %s leaves for activity %d, which does not exist", i.ID, left)
		}
		if _, unknown := waits[launched]; unknown {
			c.must(false, "instance %s is launched by activity %d, which does not exist", i.ID, launched)
		}
	}
}

func (c *check) activity(s *shard, a *autoscaling.Activity, waits tally) {
	ended := a.LaunchesDone + a.LaunchesFailed + a.LaunchesCancelled
	left := a.RemovalsDone + a.RemovalsCancelled
	c.must(min(a.Launches, a.Removals, a.LaunchesDone, a.LaunchesFailed, a.LaunchesCancelled, a.RemovalsDone, a.RemovalsCancelled) >= 0 &&
		ended <= a.Launches && left <= a.Removals,
		"the counts do not add up: launches %d, of which %d done, %d failed, %d cancelled; removals %d, of which %d done, %d cancelled",
		a.Launches, a.LaunchesDone, a.LaunchesFailed, a.LaunchesCancelled, a.Removals, a.RemovalsDone, a.RemovalsCancelled)
	c.must(len(a.Victims) <= autoscaling.MaxVictims,
		"%d victims exceed the limit of %d", len(a.Victims), autoscaling.MaxVictims)
	c.must(len(a.Outcomes) <= autoscaling.MaxOutcomes,
		"%d outcomes exceed the limit of %d", len(a.Outcomes), autoscaling.MaxOutcomes)
	c.must(min(a.ToLaunch, a.ToRemove, a.ToLower) >= 0 && a.ToLower <= a.ToRemove,
		"has still to launch %d and to remove %d, of which %d lower desired", a.ToLaunch, a.ToRemove, a.ToLower)
	if a.Status != autoscaling.ActivityInProgress {
		c.must(waits == tally{},
			"%s, but %d launching and %d leaving instances refer to it", a.Status, waits.launching, waits.leaving)
		c.must(a.ToLaunch+a.ToRemove == 0, "%s, but has still to launch %d and to remove %d", a.Status, a.ToLaunch, a.ToRemove)
		return
	}
	c.must(a.Launches-ended == waits.launching,
		"waits for %d launches, but %d launching instances refer to it", a.Launches-ended, waits.launching)
	c.must(a.Removals-left == waits.leaving,
		"waits for %d removals, but %d leaving instances refer to it", a.Removals-left, waits.leaving)
	outlastsInstances := s.record.DeleteActivity == a.ID || a.AwaitsMove()
	c.must(waits != tally{} || a.ToLaunch+a.ToRemove > 0 || outlastsInstances, "IN_PROGRESS, but waits for nothing")
}

func (c *check) groupInstances(s *shard) {
	group := c.where
	for id, k := range s.allInstances(c.st.mutable) {
		c.instances++
		c.where = fmt.Sprintf("%s, instance %s", group, id)
		i, found := k.get(instanceCodec), c.FindInstance(id)
		c.must(i.ID == id && i.Group == s.record.UID, "the record has id %s and group %q", i.ID, i.Group)
		c.must(found == i || k.past != "" && found != nil && found.Group == i.Group, "the id leads to another record")
		c.must(i.State.Final() == (k.past != ""), "%s, but stored in the wrong table", i.State)
		c.instance(i)
		c.addToHost(i)
		c.addressesOf(i)
	}
	c.where = group
	c.must(s.final.len() == s.finalOrder.len(),
		"%d final instances exist, the index by end time has %d", s.final.len(), s.finalOrder.len())
	for key, past := range s.finalOrder.all(c.st.mutable) {
		i := decodeInstance(past)
		found, _ := s.final.get(i.ID)
		c.must(found == past && key == finalKey(i), "the index by end time has another record of instance %s", i.ID)
	}
	_, indexed := c.st.liveGroups.get(s.record.UID)
	c.must(indexed == (s.live.len()+s.jobs.len() > 0), "%d live instances exist, the index of live groups disagrees", s.live.len())
	c.must(s.live.len() == s.byCreation.len(),
		"%d live instances exist, the index by creation has %d", s.live.len(), s.byCreation.len())
	for _, i := range s.live.all(c.st.mutable) {
		_, found := s.byCreation.get(creationKey(i))
		c.must(found, "instance %s is missing in the index by creation", i.ID)
	}
	c.must(s.replacing.len() == int(s.counts.Replacing),
		"%d instances are replacements, their index has %d", s.counts.Replacing, s.replacing.len())
	c.must(s.deadlines.len() == int(s.counts.WithDeadline),
		"%d instances have a removal deadline, their index has %d", s.counts.WithDeadline, s.deadlines.len())
	for id := range s.replacing.all(c.st.mutable) {
		i, _ := s.live.get(id)
		c.must(i != nil && i.Replacing(), "instance %s is in the index of replacements", id)
	}
}

func (c *check) instance(i *autoscaling.Instance) {
	if !i.State.CanBeAt(i.Step) {
		c.must(false, "state %s has no step %q", i.State, i.Step)
	}
	switch {
	case i.State.Final():
		c.must(i.EndTime != 0, "%s, but has no end time", i.State)
		for _, b := range i.Balancers {
			c.must(detached(b.State), "%s, but may still be in pool %s of %s", i.State, b.Pool, b.Provider)
		}
		for _, l := range i.AccessLists {
			c.must(detached(l.State), "%s, but may still be in access list %s of %s", i.State, l.List, l.Provider)
		}
	default:
		c.ownedAndDue(i)
	}
	if !i.State.Final() {
		c.must(i.EndTime == 0, "%s, but has the end time %s", i.State, i.EndTime)
	}
	c.moving(i)
	c.waits(i)
}

// ownedAndDue checks that an instance that is not final has an owner and a next step, and a
// deadline if its state needs one.
func (c *check) ownedAndDue(i *autoscaling.Instance) {
	row := i.State.Row()
	c.must(row != nil && row.Owner != "" && row.Next != "", "state %s has no owner or no next step", i.State)
	c.must(row == nil || row.Deadline == "" || i.Deadline != 0, "%s without a deadline", i.State)
}

// moving checks the activity that moves the instance into standby or out of it.
func (c *check) moving(i *autoscaling.Instance) {
	switch {
	case i.State == autoscaling.EnteringStandby:
		c.must(i.Moving != 0, "%s, but no activity moves it", i.State)
	case i.Moving == 0:
	case i.State != autoscaling.PendingProceed || !i.Served:
		c.must(false, "%s, but activity %d moves it out of standby", i.State, i.Moving)
	}
}

// waits checks the lifecycle hooks that hold the instance. While it is in the step of hooks,
// at least one is open, and the instance's deadline is the earliest of the open ones.
func (c *check) waits(i *autoscaling.Instance) {
	open, first := 0, autoscaling.Time(0)
	for n := range i.Waits {
		w := &i.Waits[n]
		if !w.Open() {
			c.must(w.EndTime != 0, "the wait for hook %s has the result %s, but no end time", w.Hook, w.Result)
			continue
		}
		open++
		first = autoscaling.Earliest(first, w.Deadline)
		c.must(w.Deadline != 0 && w.Deadline <= w.LastDeadline,
			"the wait for hook %s has the deadline %s; the latest possible one is %s", w.Hook, w.Deadline, w.LastDeadline)
		c.must(w.DefaultResult != "", "the wait for hook %s has no default result", w.Hook)
		at, ok := autoscaling.InstanceOfToken(w.Token)
		c.must(ok && at == i.ID, "the token of the wait for hook %s names instance %q", w.Hook, at)
	}
	if i.Step != autoscaling.StepHooks {
		c.must(open == 0, "%s, but %d hooks still hold it", i.State, open)
		return
	}
	c.must(open > 0, "waits for hooks, but none is open")
	c.must(i.Deadline == first, "the deadline is %s, but the first hook's is %s", i.Deadline, first)
}

// detached reports whether the instance certainly is not in the pool or list.
func detached(s autoscaling.AttachmentState) bool {
	return s == autoscaling.AttachmentPending || s == autoscaling.AttachmentRemoved
}
