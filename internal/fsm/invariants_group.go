package fsm

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

func (c *check) groups() {
	for uid, s := range c.st.groups.all(c.st.mutable) {
		g := s.record
		c.where = fmt.Sprintf("group %s/%s (%s)", g.Namespace, g.ID, uid)
		c.must(g.UID == uid, "the record has uid %q", g.UID)
		c.groupIndex(g)
		if s.counts.Existing > 0 {
			c.existing[g.Namespace] += s.counts.Existing
		}
		c.groupSpec(g)
		c.groupStatus(g)
		c.refresh(s)
		c.children(s)
		c.groupCounts(s)
		c.runawayBound(s)
		c.warmPool(s)
		c.jobs(s)
		c.groupActivities(s)
		c.groupInstances(s)
	}
}

func (c *check) groupIndex(g *autoscaling.Group) {
	if g.State == autoscaling.GroupDeleted {
		c.deleted++
		found, _ := c.st.deletedGroups.get(name(g.Namespace, g.ID, string(g.UID)))
		c.must(found == g.UID, "missing in the index of deleted groups")
		return
	}
	c.live++
	named, _ := c.st.groupNames.get(name(g.Namespace, g.ID))
	c.must(named == g.UID, "the index by name has uid %q", named)
	_, hasNames := c.st.namedGroups.get(name(g.Namespace, g.ID))
	c.must(hasNames == (len(g.ServiceNames) > 0), "the index of groups with service names disagrees")
	if g.Configuration.ID != "" {
		c.users++
		user, _ := c.st.users.get(name(g.Namespace, g.Configuration.ID, g.ID))
		c.must(user == g.UID, "missing in the index of the groups that use configuration %s", g.Configuration.ID)
	}
}

func (c *check) groupSpec(g *autoscaling.Group) {
	switch g.State {
	case autoscaling.GroupActive, autoscaling.GroupPaused:
		c.must(0 <= g.Min && g.Min <= g.Desired && g.Desired <= g.Max,
			"0 <= min %d <= desired %d <= max %d does not hold", g.Min, g.Desired, g.Max)
	case autoscaling.GroupDeleting, autoscaling.GroupDeleted:
	default:
		c.must(false, "unknown state %q", g.State)
	}
	if g.Override != nil {
		low, high := g.Override.Bounds()
		c.must(g.Min == low && g.Max == high, "min %d and max %d are not %d and %d, as overridden", g.Min, g.Max, low, high)
	}
	c.must(g.TimedPause == nil || g.State != autoscaling.GroupActive, "it is active, and has a timed pause")
	c.must(slices.IsSorted(g.Suspended), "suspended processes are out of order: %v", g.Suspended)
}

func (c *check) groupStatus(g *autoscaling.Group) {
	for n, condition := range g.Conditions {
		c.must(n == 0 || g.Conditions[n-1].Type < condition.Type, "condition %s is out of order", condition.Type)
	}
	if g.State == autoscaling.GroupDeleting && c.Counts(g.UID).Live > 0 {
		c.runs(g.DeleteActivity, "delete activity")
	}
	if g.Converging != 0 {
		a := c.runs(g.Converging, "converging activity")
		c.must(a == nil || a.Group == g.UID && a.Trigger.Kind == autoscaling.TriggerSystem,
			"converging activity %d belongs to another group or was not triggered by the system", g.Converging)
	}
}

// runs checks that an activity to which the group refers is IN_PROGRESS.
func (c *check) runs(id autoscaling.ActivityID, what string) *autoscaling.Activity {
	a := c.Activity(id)
	c.must(a != nil, "%s %d does not exist", what, id)
	if a != nil {
		c.must(a.Status == autoscaling.ActivityInProgress, "%s %d is %s", what, id, a.Status)
	}
	return a
}

// children checks the records of which a group has few.
func (c *check) children(s *shard) {
	g := s.record
	for _, k := range kinds {
		previous := ""
		for _, id := range k.inGroup(s) {
			c.must(id.a == string(g.UID), "%s %s belongs to group %q", k.name, id.b, id.a)
			c.must(previous < id.b, "%s %s is out of order", k.name, id.b)
			c.must(g.State != autoscaling.GroupDeleted, "deleted, but has the %s %s", k.name, id.b)
			previous = id.b
		}
	}
	hooks := slices.DeleteFunc(slices.Clone(s.hooks), func(h *autoscaling.LifecycleHook) bool { return h.Retired })
	c.must(len(hooks) <= autoscaling.MaxHooks, "%d lifecycle hooks exceed the limit of %d", len(hooks), autoscaling.MaxHooks)
	c.must(g.State != autoscaling.GroupDeleted || s.live.len() == 0,
		"deleted, but has %d instances that are not final", s.live.len())
}

func (c *check) groupCounts(s *shard) {
	var recount shard
	ended, final := 0, 0
	for _, k := range s.allInstances(c.st.mutable) {
		i := k.get(instanceCodec)
		recount.count(i, 1)
		if share := shareOf(i); share.host != "" {
			recount.useHost(share, 1)
		}
		final += len(k.past)
	}
	for _, k := range s.activities.all(c.st.mutable) {
		recount.counts.addActivity(decodeActivity(k), 1)
		ended += len(k.past)
	}
	c.must(min(s.counts.ToLaunch, s.counts.ToRemove) == 0,
		"its activities have still to launch %d and to remove %d", s.counts.ToLaunch, s.counts.ToRemove)
	c.history += ended + final
	c.must(ended == s.endedBytes && final == s.finalBytes,
		"its history has %d and %d bytes, expected %d and %d", s.endedBytes, s.finalBytes, ended, final)
	c.must(recount.counts == s.counts, "the counts are %+v, expected %+v", s.counts, recount.counts)
	c.must(slices.Equal(recount.versions, s.versions), "the versions' counts are %+v, expected %+v", s.versions, recount.versions)
	c.must(slices.Equal(recount.machines, s.machines), "the machines' counts are %+v, expected %+v", s.machines, recount.machines)
	c.must(slices.Equal(recount.hosts, s.hosts), "its shares of hosts are %+v, expected %+v", s.hosts, recount.hosts)
	c.must(slices.Equal(recount.zones, s.zones), "the zones' capacities are %+v, expected %+v", s.zones, recount.zones)
}

// runawayBound checks the limit that launches must never exceed. Instances above a lowered
// max size stay until they are removed, so the limit is ignored only if an instance was
// launched after the last change of the group. The limit includes the surge at max size,
// since desired may have been lowered after the launch.
func (c *check) runawayBound(s *shard) {
	var u autoscaling.Usage
	newest := autoscaling.Time(0)
	for _, i := range s.live.all(c.st.mutable) {
		if i.State.Launching() && !i.Served && !i.Warm {
			newest = max(newest, i.CreateTime)
		}
	}
	for _, i := range s.live.all(c.st.mutable) {
		if !c.mayHaveReturned(i, newest) {
			u.Add(i)
		}
	}
	bound := s.record.Max + s.record.SurgeAt(s.record.Max)
	c.must(u.Bound <= bound || newest <= s.record.UpdateTime,
		"%d counted and unproven instances exceed the limit of %d, and launches went on", u.Bound, bound)
}

// mayHaveReturned reports whether the instance may have been given up with its host at the time of a launch. It did not
// use the runaway bound then, and uses it again since the host responds.
func (c *check) mayHaveReturned(i *autoscaling.Instance, launch autoscaling.Time) bool {
	h, _ := c.st.hosts.get(name(i.Provider, i.Host))
	if h == nil || h.OpenSince <= i.CreateTime {
		return false
	}
	return h.OpenSince >= launch || i.State.LeavingForGood() // its record follows the host a pass later
}
