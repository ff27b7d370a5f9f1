package plan_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

var (
	runningStates = []autoscaling.RefreshState{
		autoscaling.RefreshCanary, autoscaling.RefreshReplacing, autoscaling.RefreshCheckpoint, autoscaling.RefreshBaking,
		autoscaling.RefreshRollingBack,
	}
	endedStates = []autoscaling.RefreshState{
		autoscaling.RefreshSuccessful, autoscaling.RefreshRolledBack, autoscaling.RefreshFailed, autoscaling.RefreshCancelled,
	}
)

// mustHappen returns what some seed must have had. Without it, the checks would pass for nothing.
func mustHappen() []string {
	all := []string{"continue", "cancel", "rollback", "removed first", "canary with room failed", "settled at the launch version"}
	all = append(all, "resumed", "resumed in a refresh", "reused", "pool full", "launch hook before parking",
		"terminate hook of a parked instance", "slept", "woken", "woken for a refresh")
	for _, state := range runningStates {
		all = append(all, "hook in "+string(state))
		for _, i := range interruptions {
			all = append(all, i.name+" in "+string(state))
		}
	}
	for _, state := range endedStates {
		all = append(all, "change of leader in "+string(state))
	}
	for _, b := range []behavior{exits, crashes, neverUp, errs, slowness} {
		all = append(all, "failed: "+b)
	}
	return all
}

// checkChange compares the state with the one before. The invariants of the state take longest, and are checked after
// every entry only when one seed is replayed.
func (d *deploys) checkChange() {
	d.t.Helper()
	was, is := d.before, d.view()
	d.before = is
	if d.commits++; d.commits%16 == 0 || *seedFlag != 0 {
		d.checkState()
	}
	for g := range is.Groups("") {
		d.checkBound(g, is.Counts(g.UID).Usage.Bound)
		old := was.Group(g.UID)
		if old == nil {
			continue
		}
		if d.idles {
			d.checkWarm(was, is, g)
		}
		if g.Refresh == nil {
			continue
		}
		d.checkSurge(was, is, g)
		d.checkDip(was, is, old, g)
		if f := old.Refresh; f == nil || f.ID != g.Refresh.ID || f.State != g.Refresh.State {
			d.entered = true
			d.note("%s: refresh %d from %s to %s is %s: %s", g.ID, g.Refresh.ID, g.Refresh.Source, g.Refresh.Target, g.Refresh.State, g.Refresh.Message())
			if f != nil && f.ID == g.Refresh.ID {
				d.checkTransition(was, old, g)
			}
		}
		if by := is.Counts(g.UID).ByState; by[autoscaling.PendingWait]+by[autoscaling.TerminatingWait] > 0 {
			d.seen["hook in "+string(g.Refresh.State)]++
		}
	}
}

func isOfRefresh(v fsm.View, id autoscaling.ActivityID) bool {
	a := v.Activity(id)
	return a != nil && a.Kind == autoscaling.Refresh
}

// checkSurge checks the launches of a change: waves stay within max_healthy_percent, and canaries within their number.
func (d *deploys) checkSurge(was, is fsm.View, g *autoscaling.Group) {
	var launched *autoscaling.Instance
	for i := range is.Instances(g.UID) {
		if was.Instance(g.UID, i.ID) != nil {
			continue
		}
		if isOfRefresh(is, i.Activity) {
			launched = i
		}
		if f := g.Refresh; f.Is(autoscaling.RefreshCanary) && !f.All && !i.Canary && i.Version == f.Target.Version && f.Source.Digest != f.Target.Digest {
			d.fail("%s has the new version before the canaries have passed, and is no canary", i.ID)
		}
	}
	isBounded := g.Refresh.Is(autoscaling.RefreshCanary) && !d.weighted
	if n, most := canariesOf(is, g.UID), g.RolloutOrDefault().Canaries; n > max(most, canariesOf(was, g.UID)) && isBounded {
		d.fail("%s: a wave has raised the canaries to %d; the group wants %d", g.ID, n, most)
	}
	if launched == nil {
		return
	}
	limit := g.Desired + g.Surge()
	if g.Refresh.Is(autoscaling.RefreshCanary) && assess.HasCondition(g, autoscaling.ConditionAboveDesired) {
		limit = max(limit, was.Counts(g.UID).Capacity+g.Surge())
	}
	if _, most := g.Maintenance.Percents(); most <= 100 {
		limit = g.Desired
	}
	// Protected instances may have kept the group above desired, and an instance cannot be split.
	c := is.Counts(g.UID)
	if limit = max(limit, was.Counts(g.UID).Capacity) + launched.Capacity() - 1; c.Capacity-c.Lost > limit {
		d.fail("%s: a wave has raised the capacity to %d; maintenance allows %d", g.ID, c.Capacity-c.Lost, limit)
	}
}

// canariesOf counts the canaries of the refresh, with those that a wave has made room for. A wave that has started ends
// as it was planned, even if the group wants fewer canaries by then.
func canariesOf(v fsm.View, group autoscaling.UID) (n int32) {
	f := v.Group(group).Refresh
	if !f.HasCanaries() {
		return 0
	}
	for i := range v.Instances(group) {
		if i.Canary && i.CreateTime >= f.StartTime {
			n++
		}
	}
	return n + f.Owed
}

// hasRoom reports whether the group can launch beside its instances.
func (d *deploys) hasRoom(g *autoscaling.Group) bool {
	_, most := g.Maintenance.Percents()
	return most > 100 && !d.tight && !d.weighted && !d.faulty
}

// checkDip checks the instances that a refresh has taken out of service although none serves in their place.
func (d *deploys) checkDip(was, is fsm.View, old, g *autoscaling.Group) {
	replaced := map[autoscaling.InstanceID]bool{}
	for i := range is.Instances(g.UID) {
		if i.State == autoscaling.InService && !i.Canary {
			replaced[i.Replaces] = true
		}
	}
	var gone *autoscaling.Instance
	for i := range was.Instances(g.UID) {
		now := is.Instance(g.UID, i.ID)
		if i.State != autoscaling.InService || i.Canary || now == nil || now.State == autoscaling.InService || !isOfRefresh(is, now.Leaving) {
			continue
		}
		if i.Origin == autoscaling.OriginAttached || i.Protected && !replaced[i.ID] {
			d.fail("the refresh has removed %s, which is attached or protected", i.ID)
		}
		if !replaced[i.ID] {
			gone = i
		}
	}
	if gone == nil {
		return
	}
	d.seen["removed first"]++
	least, _ := g.Maintenance.Percents()
	floor := min(g.Desired, was.Counts(g.UID).Serving) - g.Dip() - (gone.Capacity() - 1)
	switch serving := is.Counts(g.UID).Serving; {
	case serving >= g.Desired && assess.HasCondition(old, autoscaling.ConditionAboveDesired): // it was surplus
	case least >= 100 || d.hasRoom(g):
		d.fail("%s left in %s before its replacement served", gone.ID, old.Refresh.State)
	case serving < floor:
		d.fail("%s: a wave has lowered the capacity in service to %d; maintenance allows %d", g.ID, serving, floor)
	}
}

// checkTransition checks that a refresh had a reason to enter its state.
func (d *deploys) checkTransition(was fsm.View, old, g *autoscaling.Group) {
	from, f := old.Refresh, g.Refresh
	target := d.behaviorOf(f.Target.Configuration, f.Target.Version)
	failed := from.Advances() && (f.State == autoscaling.RefreshFailed || f.State == autoscaling.RefreshRollingBack)
	switch {
	case failed:
		d.seen["failed: "+target]++
		if from.State == autoscaling.RefreshCanary && d.hasRoom(g) {
			d.seen["canary with room failed"]++
		}
	case from.State == autoscaling.RefreshCanary && f.State == autoscaling.RefreshSuccessful &&
		was.Counts(g.UID).Serving == 0 && (old.Desired > 0 || old.IsAsleep()):
		d.fail("%s: the refresh is successful without a canary, although the group is to have instances", g.ID)
	case from.State == autoscaling.RefreshCanary && f.State == autoscaling.RefreshReplacing:
		isCanary := func(i *autoscaling.Instance) bool { return i.Canary && i.State == autoscaling.InService }
		hasNothingToApprove := f.Remaining == 0 && !slices.ContainsFunc(slices.Collect(was.Instances(g.UID)), isCanary)
		if old.NeedsApproval() && !from.Approved && !hasNothingToApprove {
			d.fail("%s: the canaries were promoted without an approval", g.ID)
		}
		balanced := len(g.Balancers) > 0
		tooSlow := target == slowness && !from.Approved // a caller may end the wait within the warm-up
		if target == exits || balanced && (target == neverUp || (target == errs || tooSlow) && d.isComparable(was, old)) {
			d.fail("%s: canaries were promoted whose version is %q", g.ID, target)
		}
	case from.Runs() && (f.State == autoscaling.RefreshSuccessful || f.State == autoscaling.RefreshRolledBack):
		goal := versions.MatchRefreshGoal(was.Reader, from)
		for i := range was.Instances(g.UID) {
			skipped := i.Protected || i.HostLost || i.Origin == autoscaling.OriginAttached || i.Warm
			if i.State.Counted() && !skipped && !goal.Matches(i) && !d.isLate {
				d.fail("%s: the refresh is %s, but has not replaced %s", g.ID, f.State, i.ID)
			}
		}
	}
}

// isComparable reports whether old instances serve, and all of them well.
func (d *deploys) isComparable(v fsm.View, g *autoscaling.Group) bool {
	found := false
	for i := range v.Instances(g.UID) {
		getsRequests := i.State == autoscaling.InService && i.Health != autoscaling.HealthUnhealthy
		if getsRequests && !i.Canary {
			if found = true; d.behaviorOf(i.Configuration, i.Version) != good {
				return false
			}
		}
	}
	return found && !d.isLate
}

// checkWake checks that no decision becomes due before the time for which a pass without decisions asks for the next.
func (d *deploys) checkWake(g *autoscaling.Group, wake autoscaling.Time) {
	at := wake - 1
	if wake == 0 {
		at = d.now.Add(48 * time.Hour)
	} else if wake <= d.now.Add(5*time.Second) {
		return // it polls
	}
	for _, due := range plan.Look(d.view().Reader, g.UID, at, plan.Outside{Seen: d.traffic(g.UID).seen(d.view().Reader, g.UID, at)}).Decisions {
		waitsToLaunch := slices.Contains([]string{"instances", "convergence"}, due.Name) &&
			d.view().Counts(g.UID).ByState[autoscaling.Initial] > 0
		launches := due.Name == "warm pool" || waitsToLaunch
		if launches && wake != 0 && upkeep.MayHoldLaunches(d.view().Reader, g) {
			continue // the hold after early failures ends early if an instance lasts
		}
		d.fail("%s: the decision %q is due within %s, and no pass is planned for it", g.ID, due.Name, at.Sub(d.now))
	}
}

// hasBadVersion reports whether the group launches or runs a version whose instances do not stay in service.
func (d *deploys) hasBadVersion(g *autoscaling.Group) bool {
	bad := []behavior{exits, crashes, neverUp}
	for i := range d.view().Instances(g.UID) {
		if slices.Contains(bad, d.behaviorOf(i.Configuration, i.Version)) {
			return true
		}
	}
	return slices.Contains(bad, assess.ConfigurationOf(d.view().Reader, g).Template.Image)
}

// pending returns what a group still lacks, or has too much of; "": nothing.
func (d *deploys) pending() string {
	d.endStandby()
	v, live := d.view(), 0
	for g := range v.Groups("") {
		c, spare := v.Counts(g.UID), int32(0)
		if d.weighted {
			spare = 1
		}
		for i := range v.Instances(g.UID) {
			if i.Canary || i.State != autoscaling.InService && i.State != autoscaling.Warmed {
				return fmt.Sprintf("%s is %s, or a canary", i.ID, i.State)
			}
			live++
		}
		switch {
		case c.Serving < g.Desired || c.Serving > g.Desired+spare:
			return fmt.Sprintf("%s has a capacity of %d in service, and wants %d", g.ID, c.Serving, g.Desired)
		case assess.HasRunningActivity(v.Reader, g.UID):
			return g.ID + " has an activity"
		case d.pendingInPool(g) != "":
			return d.pendingInPool(g)
		}
	}
	if len(d.cloud.machines) != live {
		return "there are machines without an instance"
	}
	return ""
}

// checkRolledOut checks that each group runs and launches only the version that it names.
func (d *deploys) checkRolledOut() {
	for _, g := range d.groups() {
		r := d.view().Reader
		named, _ := assess.NamedVersion(r, g)
		switch {
		case g.Refresh != nil && g.Refresh.Target.Digest == named.Digest && !g.Refresh.Is(autoscaling.RefreshSuccessful):
			d.fail("%s: the refresh to a good version is %s: %s", g.ID, g.Refresh.State, g.Refresh.Message())
		case versions.OutdatedCount(r, g) > 0:
			d.fail("%s: %s is outdated after the refresh", g.ID, versions.FirstOutdated(r, g))
		case assess.ConfigurationOf(r, g) != named || assess.HasCondition(g, autoscaling.ConditionNotRolledOut):
			d.fail("%s does not launch the version that it names", g.ID)
		}
		d.decideTwice(g)
	}
}
