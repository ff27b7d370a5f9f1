package upkeep

import (
	"cmp"
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// ReplaceDue reports whether ReplaceUnhealthy has something to write, and returns the
// instances that can be replaced now.
func ReplaceDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (due bool, victims []autoscaling.InstanceID) {
	if g.State != autoscaling.GroupActive {
		return false, nil
	}
	guarded := withStormGuard(r, g, now)
	if r.Counts(g.UID).Unhealthy == 0 {
		return guarded != g, nil
	}
	found := findReplaceable(r, guarded, now, r.Instances(g.UID), nil)
	for _, i := range found.victims() {
		victims = append(victims, i.ID)
	}
	return guarded != g || len(victims) > 0, victims
}

// ReplaceWake returns when to look again although nothing changes; 0: never. Replacements wait for further checks, and
// those that are launched first also for the end of a backoff, or for room on hosts.
func ReplaceWake(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) autoscaling.Time {
	by := r.Counts(g.UID)
	if g.State != autoscaling.GroupActive || by.Unhealthy == 0 {
		return 0
	}
	wake := nextDoubtEnd(r, g, now)
	if end := assess.ComebackEnd(g); now < end {
		wake = autoscaling.Earliest(wake, end)
	}
	if by.Lost > 0 {
		wake = autoscaling.Earliest(wake, now.Add(hostsPause))
	}
	if by.Lost > 0 || g.Maintenance.LaunchFirst() {
		wake = autoscaling.Earliest(wake, admission.NextBackoffEnd(g, now))
	}
	return wake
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
	g = guardStorm(tx, g)
	due := findReplaceable(tx.Reader, g, tx.Now(), named(tx.Reader, group, victims), nil)
	for _, i := range due.victims() {
		if i.UnhealthySource().IsFallible() {
			lifecycle.CountRefreshFailure(tx, i, i.UnhealthyReason())
			g = tx.Group(group)
		}
	}
	activity := autoscaling.Activity{Kind: autoscaling.Replace, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerHealthCheck}}
	if len(due.removeFirst) > 0 {
		activity.Cause = replaceCause(due.removeFirst)
		removeAndLaunch(tx, g, due, disruption.Health, activity, unhealthyReason)
		g = tx.Group(group)
		due.launchFirst = replace.PlanAgain(tx.Reader, g, tx.Now(), due.launchFirst)
	}
	if len(due.launchFirst) > 0 {
		activity.Cause = replaceCause(victimsOf(due.launchFirst))
		lifecycle.LaunchReplacements(tx, g, activity, due.launchFirst)
	}
}

func unhealthyReason(i *autoscaling.Instance) note.Note {
	return note.Unhealthy(i.UnhealthySource(), i.UnhealthyReason())
}

func victimsOf(all []replace.Replacement) []*autoscaling.Instance {
	victims := make([]*autoscaling.Instance, len(all))
	for n, r := range all {
		victims[n] = r.Victim
	}
	return victims
}

// removeAndLaunch removes the instances that leave first and launches as much capacity as left, in one
// activity that begins as given.
func removeAndLaunch(tx *fsm.Tx, g *autoscaling.Group, due dueReplacements, cause disruption.Cause, a autoscaling.Activity,
	why func(*autoscaling.Instance) note.Note) {
	capacity := tx.Counts(g.UID).Capacity
	group := *g
	a.From, a.To = capacity, capacity
	opened := *lifecycle.OpenActivity(tx, &group, a)
	lifecycle.NoteLeaveFirst(g, &opened, due.whyFirst.Note())
	gone := int32(0)
	for _, i := range due.removeFirst {
		if lifecycle.BeginRemoval(tx, &group, disruption.Confirm(tx, i, cause), &opened, why(i)) {
			gone += i.Capacity()
		}
	}
	lifecycle.PutActivity(tx, &opened)
	group = *tx.Group(g.UID)
	missing := group.Desired - assess.StandingCapacity(tx.Reader, g.UID)
	if g.HostGroup != nil {
		missing -= group.Desired - group.Min // TendHosts buys what the groups on them need
	}
	if n := min(gone, missing); n > 0 && group.State == autoscaling.GroupActive && !assess.Suspends(&group, autoscaling.ProcessLaunch) {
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

// dueReplacements are the instances whose replacement may begin now.
type dueReplacements struct {
	removeFirst []*autoscaling.Instance // others are launched afterwards
	launchFirst []replace.Replacement   // they leave when their replacements serve
	whyFirst    *assess.Obstacle        // why the first of removeFirst whose machine runs does not wait
}

// add follows the verdict about an instance. It reports false if the instance has to wait.
func (d *dueReplacements) add(i *autoscaling.Instance, v replace.Verdict,
	why func(*autoscaling.Instance) note.Note) bool {
	switch v.Order {
	case replace.Wait:
		return false
	case replace.LaunchFirst:
		v.Replacement.Why = why(i)
		d.launchFirst = append(d.launchFirst, v.Replacement)
	case replace.LeaveFirst:
		d.removeFirst = append(d.removeFirst, i)
		if i.MachineRunning {
			d.whyFirst = cmp.Or(d.whyFirst, v.Obstacle)
		}
	}
	return true
}

func (d *dueReplacements) count() int { return len(d.removeFirst) + len(d.launchFirst) }

func (d *dueReplacements) victims() []*autoscaling.Instance {
	return slices.Concat(d.removeFirst, victimsOf(d.launchFirst))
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
//
// Each unhealthy instance that stays is added to kept, with its obstacle.
func findReplaceable(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	instances iter.Seq[*autoscaling.Instance], kept Kept) (found dueReplacements) {
	replacer := replace.NewReplacer(r, g, now, disruption.Health)
	if replacer.Stop() != nil && kept == nil {
		return found
	}
	doubt := doubtOfChecks(r, g, now)
	allowed := g.Dip()
	if g.Maintenance.LaunchFirst() && !assess.Suspends(g, autoscaling.ProcessLaunch) {
		allowed = g.Surge()
	}
	if triesOneReplacement(g) {
		allowed = 1
	}
	allowed -= replacementsUnderWay(r, g)
	for i := range instances {
		stays := i.State == autoscaling.InService || i.State == autoscaling.Standby
		if i.Health != autoscaling.HealthUnhealthy || !stays {
			continue
		}
		isChecked := i.UnhealthySource().IsFallible()
		isFull := found.count() == admission.MaxReplacements
		var v replace.Verdict
		hold := disruption.Decide(r, g, i, disruption.Health, now)
		switch own := obstacleOfInstance(g, i, now); {
		case isFull && kept == nil:
			return found
		case !hold.MayGo() && own != onStandby:
			v.Obstacle = replacer.HeldBy(hold)
		case own != nil:
			v.Obstacle = own
		case isChecked && doubt != nil:
			v.Obstacle = cmp.Or(replacer.Stop(), replacer.UnderWay(i), doubt)
		case isChecked && now < roundEnd(r, g, i):
			v.Obstacle = cmp.Or(replacer.Stop(), replacer.UnderWay(i), awaitsOtherChecks)
		case isFull, isChecked && allowed <= 0:
			v.Obstacle = cmp.Or(replacer.Stop(), replacer.UnderWay(i), replace.OthersGoFirst)
		default:
			v = replacer.Decide(i)
		}
		if !found.add(i, v, unhealthyReason) {
			kept.add(i, v.Obstacle)
		} else if isChecked {
			allowed--
		}
	}
	return found
}

var (
	onStandby  = &assess.Obstacle{Kind: assess.ByStandby, Why: note.IsOnStandby()}
	hostIsBack = &assess.Obstacle{Kind: assess.ByTurn, Why: note.HostIsBack()}
)

// obstacleOfInstance returns why an unhealthy instance stays whatever its group could do, or nil.
func obstacleOfInstance(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) *assess.Obstacle {
	switch {
	case i.State == autoscaling.Standby:
		return onStandby
	case i.UnhealthySource() == autoscaling.SourceHost && !i.HostLost: // MarkHealth has not checked it since
		return hostIsBack
	}
	return assess.MayComeBack(g, i, now)
}

// replacementsUnderWay returns how many unhealthy instances have begun to be replaced and are
// not yet. One that still waits to leave has been replaced when another one serves in its place,
// which a later activity may have launched.
func replacementsUnderWay(r fsm.Reader, g *autoscaling.Group) int32 {
	launching, leaving := int32(0), int32(0)
	for a := range r.RunningActivities(g.UID) {
		if a.Kind == autoscaling.Replace {
			starting := a.Launching()
			launching += starting
			leaving += max(0, a.Removals-max(a.RemovalsDone, a.LaunchesDone)-starting)
		}
	}
	missing := g.Desired - r.Counts(g.UID).Serving
	return launching + min(leaving, max(0, missing))
}
