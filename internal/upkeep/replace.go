package upkeep

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// minStorm is the least number of unhealthy instances that is a storm.
const minStorm = 3

// ReplaceDue reports whether ReplaceUnhealthy has something to write, and returns the
// instances that can be replaced now.
func ReplaceDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (due bool, victims []autoscaling.InstanceID) {
	if g.State != autoscaling.GroupActive {
		return false, nil
	}
	if r.Counts(g.UID).Unhealthy == 0 {
		return g.StormHeld, nil
	}
	guarded := *g
	guarded.StormHeld = isStorm(r, g)
	found := findReplaceable(r, &guarded, now, r.Instances(g.UID))
	for _, i := range slices.Concat(found.removeFirst, victimsOf(found.launchFirst)) {
		victims = append(victims, i.ID)
	}
	return guarded.StormHeld != g.StormHeld || len(victims) > 0, victims
}

// ReplaceWake returns when to look again although nothing changes; 0: never. Only
// replacements that are launched first wait: for the end of a back-off, or for room on hosts.
func ReplaceWake(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) autoscaling.Time {
	switch by := r.Counts(g.UID); {
	case g.State != autoscaling.GroupActive || by.Unhealthy == 0:
		return 0
	case by.Lost > 0:
		return autoscaling.Earliest(lifecycle.NextBackoffEnd(g, now), now.Add(hostsPause))
	case !g.Maintenance.LaunchFirst():
		return 0
	}
	return lifecycle.NextBackoffEnd(g, now)
}

// ReplaceUnhealthy replaces those of the instances that are unhealthy. Those that the provider or a caller
// reported are replaced at once; those that a balancer or the probe finds unhealthy, at
// most as many at a time as min_healthy_percent allows.
//
// They are removed and others launched in one activity. In groups that launch first,
// instances whose machines still run stay until their replacements serve.
// ReplaceUnhealthy also sets and ends the storm guard.
func ReplaceUnhealthy(tx *fsm.Tx, group autoscaling.UID, victims []autoscaling.InstanceID) {
	g := tx.Group(group)
	if g == nil || g.State != autoscaling.GroupActive {
		return
	}
	if guardStorm(tx, g) {
		g = tx.Group(group)
	}
	due := findReplaceable(tx.Reader, g, tx.Now(), named(tx.Reader, group, victims))
	for _, i := range slices.Concat(due.removeFirst, victimsOf(due.launchFirst)) {
		if isFallible(i.UnhealthySource()) {
			lifecycle.CountRefreshFailure(tx, i, i.UnhealthyReason())
			g = tx.Group(group)
		}
	}
	activity := autoscaling.Activity{Kind: autoscaling.Replace, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerHealthCheck}}
	if len(due.removeFirst) > 0 {
		activity.Cause = replaceCause(due.removeFirst)
		removeAndLaunch(tx, g, due.removeFirst, activity, unhealthyReason)
		g = tx.Group(group)
		due.launchFirst = lifecycle.PlanAgain(tx.Reader, g, tx.Now(), due.launchFirst)
	}
	if len(due.launchFirst) > 0 {
		activity.Cause = replaceCause(victimsOf(due.launchFirst))
		lifecycle.LaunchReplacements(tx, g, activity, due.launchFirst)
	}
}

func unhealthyReason(i *autoscaling.Instance) note.Note {
	return note.Unhealthy(i.UnhealthySource(), i.UnhealthyReason())
}

func victimsOf(all []lifecycle.Replacement) []*autoscaling.Instance {
	victims := make([]*autoscaling.Instance, len(all))
	for n, r := range all {
		victims[n] = r.Victim
	}
	return victims
}

// removeAndLaunch removes the instances and launches as much capacity as left, in one
// activity that begins as given.
func removeAndLaunch(tx *fsm.Tx, g *autoscaling.Group, out []*autoscaling.Instance, a autoscaling.Activity,
	why func(*autoscaling.Instance) note.Note) {
	capacity := tx.Counts(g.UID).Capacity
	group := *g
	a.From, a.To = capacity, capacity
	opened := *lifecycle.OpenActivity(tx, &group, a)
	if n := slices.IndexFunc(out, func(i *autoscaling.Instance) bool { return i.MachineRunning && i.State.Counted() }); n >= 0 {
		lifecycle.NoteLeaveFirst(g, &opened, lifecycle.WhyLeavesFirst(tx.Reader, g, out[n], tx.Now()))
	}
	gone := int32(0)
	for _, i := range out {
		if lifecycle.BeginRemoval(tx, &group, i, &opened, why(i)) {
			gone += i.Capacity()
		}
	}
	lifecycle.PutActivity(tx, &opened)
	group = *tx.Group(g.UID)
	missing := group.Desired - lifecycle.StandingCapacity(tx.Reader, g.UID)
	if g.HostGroup != nil {
		missing -= group.Desired - group.Min // TendHosts buys what the tenants need
	}
	if n := min(gone, missing); n > 0 && group.State == autoscaling.GroupActive && !lifecycle.Suspends(&group, autoscaling.ProcessLaunch) {
		lifecycle.Launch(tx, &group, &opened, n)
	}
	lifecycle.SettleActivity(tx, opened.ID)
}

func replaceCause(unhealthy []*autoscaling.Instance) note.Note {
	first := unhealthy[0]
	if len(unhealthy) == 1 {
		return note.InstanceUnhealthy(first.ID, first.UnhealthySource(), first.UnhealthyReason())
	}
	return note.InstancesUnhealthy(len(unhealthy), first.ID, first.UnhealthySource(), first.UnhealthyReason())
}

// dueReplacements are the unhealthy instances whose replacement may begin now.
type dueReplacements struct {
	removeFirst []*autoscaling.Instance // others are launched afterwards
	launchFirst []lifecycle.Replacement // they leave when their replacements serve
}

// named returns those of the instances that are not final.
func named(r fsm.Reader, group autoscaling.UID, ids []autoscaling.InstanceID) iter.Seq[*autoscaling.Instance] {
	return func(yield func(*autoscaling.Instance) bool) {
		for _, id := range ids {
			if i := r.Instance(group, id); i != nil && !i.State.Final() && !yield(i) {
				return
			}
		}
	}
}

// findReplaceable finds those of the instances that are unhealthy and to be replaced now. An instance whose
// machine does not run is removed first, whatever the group's maintenance says: it has
// no capacity, and its address is still in access lists and pools. An instance whose host is
// lost stays until its replacement serves, because the host may return. While LAUNCH is
// suspended all are removed first; others are launched when it is resumed.
func findReplaceable(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	instances iter.Seq[*autoscaling.Instance]) (found dueReplacements) {
	if g.State != autoscaling.GroupActive || lifecycle.Suspends(g, autoscaling.ProcessReplaceUnhealthy) ||
		lifecycle.Suspends(g, autoscaling.ProcessTerminate) || lifecycle.HasCondition(g, autoscaling.ConditionProviderDown) {
		return dueReplacements{}
	}
	allowed := g.Dip() - replacementsUnderWay(r, g)
	launches := !lifecycle.Suspends(g, autoscaling.ProcessLaunch)
	launchFirst := launches && g.Maintenance.LaunchFirst()
	var planner *lifecycle.ReplacementPlanner
	var replaced map[autoscaling.InstanceID]bool
	if launchFirst || launches && r.Counts(g.UID).Lost > 0 {
		planner, replaced = lifecycle.NewReplacementPlanner(r, g, now), lifecycle.BeingReplaced(r, g.UID)
	}
	if launchFirst {
		allowed = g.Surge() - replacementsUnderWay(r, g)
		if planner != nil && (!planner.HasRoomOnHosts() || planner.IsAtQuota()) {
			launchFirst = lifecycle.AwaitsRoom(r, g) // else only the removal makes room
		}
	}
	yields := false
	if planner != nil && r.Counts(g.UID).Lost > 0 {
		recovery := lifecycle.RecoveryOf(r, g, now)
		planner.Pace(recovery)
		yields = recovery.Yields
	}
	for i := range instances {
		if i.State != autoscaling.InService || i.Health != autoscaling.HealthUnhealthy ||
			(i.Protected && g.KeepProtectedUnhealthy) {
			continue
		}
		if i.UnhealthySource() == autoscaling.SourceHost && !i.HostLost {
			continue // its host is back, and MarkHealth has not checked it since
		}
		first := (launchFirst || launches && i.HostLost) && i.MachineRunning && !i.Canary && !lifecycle.TooLightToReplace(r, g, i)
		if first && (planner == nil || replaced[i.ID] || i.HostLost && yields) {
			continue
		}
		if isFallible(i.UnhealthySource()) {
			if g.StormHeld || comparesChecks(g.Refresh) || allowed <= 0 {
				continue
			}
			allowed--
		}
		if !first {
			found.removeFirst = append(found.removeFirst, i)
		} else if placed, ok := planner.Plan(i, "", unhealthyReason(i)); ok {
			found.launchFirst = append(found.launchFirst, placed)
		}
		if len(found.removeFirst)+len(found.launchFirst) == lifecycle.MaxReplacements {
			break
		}
	}
	return found
}

// replacementsUnderWay returns how many unhealthy instances have begun to be replaced and are
// not yet. One that still waits to leave has been replaced when another one serves in its place,
// which a later activity may have launched.
func replacementsUnderWay(r fsm.Reader, g *autoscaling.Group) int32 {
	launching, leaving := int32(0), int32(0)
	for a := range r.RunningActivities(g.UID) {
		if a.Kind == autoscaling.Replace {
			starting := a.Launches - a.LaunchesDone - a.LaunchesFailed - a.LaunchesCancelled
			launching += starting
			leaving += max(0, a.Removals-max(a.RemovalsDone, a.LaunchesDone)-starting)
		}
	}
	missing := g.Desired - r.Counts(g.UID).Serving
	return launching + min(leaving, max(0, missing))
}

// isFallible reports whether the source can be wrong about many instances at once.
func isFallible(s autoscaling.HealthSource) bool {
	return s == autoscaling.SourceBalancer || s == autoscaling.SourceProbe || s == autoscaling.SourceMachineCheck
}

// isStorm reports whether so many of the group's instances are unhealthy by balancer,
// probe or a caller's report that the check is more likely broken than the instances.
func isStorm(r fsm.Reader, g *autoscaling.Group) bool {
	unhealthy := r.Counts(g.UID).Doubted
	threshold := g.HealthCheck.StormThreshold
	if threshold <= 0 {
		threshold = autoscaling.DefaultGroupSpec().HealthCheck.StormThreshold
	}
	return unhealthy >= minStorm && unhealthy*100 > g.Desired*threshold
}

// guardStorm sets or ends the storm guard. It reports whether it did.
func guardStorm(tx *fsm.Tx, g *autoscaling.Group) bool {
	held := isStorm(tx.Reader, g)
	if held == g.StormHeld {
		return false
	}
	tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
		g.StormHeld = held
		if !held {
			lifecycle.ClearCondition(tx, g, autoscaling.ConditionHealthStorm)
			return true
		}
		lifecycle.RaiseCondition(tx, g, autoscaling.ConditionHealthStorm, "MANY_UNHEALTHY", note.ManyUnhealthy(g.HealthCheck.StormThreshold))
		return true
	})
	return true
}
