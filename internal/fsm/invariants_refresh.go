package fsm

import "github.com/asctl/as/internal/autoscaling"

// refresh checks the group's newest refresh and its canaries.
func (c *check) refresh(s *shard) {
	g, f := s.record, s.record.Refresh
	for _, i := range s.live.all(c.st.mutable) {
		if i.Canary {
			c.must(f != nil, "instance %s is a canary, but there has been no refresh", i.ID)
			c.must(i.State.Counted() && !i.Warm, "instance %s is a canary, but is not counted", i.ID)
		}
	}
	if f == nil {
		return
	}
	c.must(f.ID > 0, "the refresh has no number")
	c.must(min(f.Owed, f.Replaced, f.Remaining, f.Skipped, f.Failures) >= 0, "a count of the refresh is negative: %+v", *f)
	c.must(f.Runs() == (f.EndTime == 0), "the refresh is %s and has the end time %s", f.State, f.EndTime)
	waits := f.Is(autoscaling.RefreshCheckpoint) || f.Is(autoscaling.RefreshBaking)
	c.must(f.Is(autoscaling.RefreshCanary) || waits == (f.WaitTime != 0), "the refresh is %s and has the wait time %s", f.State, f.WaitTime)
	c.must(!f.Approved || f.WaitTime != 0, "the refresh is approved, but does not wait")
	if !f.Runs() {
		c.must(f.Owed == 0 && f.FrozenTime == 0, "the refresh is %s, but owes capacity or is frozen", f.State)
		return
	}
	c.must(!f.HoldsBack, "the refresh is %s, but holds the named version back", f.State)
	c.must(g.State == autoscaling.GroupActive || g.State == autoscaling.GroupPaused, "%s, but its refresh is %s", g.State, f.State)
	c.must(c.ConfigurationVersion(f.Source.Configuration, f.Source.Version) != nil, "%s, the source of the refresh, does not exist", f.Source)
	c.must(!f.Advances() || c.ConfigurationVersion(f.Target.Configuration, f.Target.Version) != nil,
		"%s, the target of the refresh, does not exist", f.Target)
}
