package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
)

// KindStandbyCannotReturn is the finding of an instance on standby for which max_size has no room.
const KindStandbyCannotReturn = "STANDBY_CANNOT_RETURN"

// shortageKinds are the findings that say why a group is below its desired capacity.
var shortageKinds = []string{
	string(autoscaling.ConditionBelowDesired), string(autoscaling.ConditionNoCapacity), string(autoscaling.ConditionNoConfiguration),
	string(autoscaling.ConditionLaunchSuspended), string(autoscaling.ConditionProviderDown), KindUnhealthyKept,
}

// stalls adds what keeps the group from its size or its version. told are its other findings.
func (f *finder) stalls(g *autoscaling.Group, told []Finding) {
	if isGoing(g) || g.HostGroup != nil || assess.HasCondition(g, autoscaling.ConditionRestored) {
		return
	}
	f.offerRollback(g, told)
	tellsShortage := func(t Finding) bool { return t.Severity > Notice && slices.Contains(shortageKinds, t.Kind) }
	if !slices.ContainsFunc(told, tellsShortage) {
		f.belowDesired(g)
	}
	f.aboveDesired(g)
	f.busySurplus(g)
	f.leftOver(g)
	f.heldRefresh(g)
	f.withdrawn(g)
	f.strandedStandby(g)
	f.lastRuns(g)
}

// belowDesired adds a shortage that no condition warns of, such as by a pause, a hook or a launch that hangs.
func (f *finder) belowDesired(g *autoscaling.Group) {
	o := upkeep.WhyShort(f.Reader, g, f.now)
	if o == nil || f.isStoppedAsPlanned(g) {
		return
	}
	since := f.launchingSince(g)
	if since == autoscaling.Never {
		if o.Is(assess.ByTurn | assess.ByStart | assess.ByReplacement) {
			return
		}
		since = f.shortSince(g)
	}
	s := stall{
		kind: KindScaleOutHeld, since: since, why: o.Why,
		problem:  fmt.Sprintf("group %s stays below its desired capacity of %d", g.ID, g.Desired),
		fallback: remedy{command: asctl(g.Namespace, "activity list", g.ID)},
	}
	if o.Is(assess.ByStart) {
		s.problem += ", because a launch does not end"
	}
	if o.Is(assess.ByRemovals) {
		s.fallback = cmp.Or(f.remedyForBound(g), s.fallback)
	}
	f.addStall(g, s)
}

// launchingSince returns since when launches have run or failed without a success, or Never.
func (f *finder) launchingSince(g *autoscaling.Group) (since autoscaling.Time) {
	for a := range f.RunningActivities(g.UID) {
		isLaunching := a.ToLaunch+a.Launches > a.LaunchesDone+a.LaunchesFailed+a.LaunchesCancelled
		if isLaunching && a.Kind != autoscaling.ChangeWarmPool {
			since = autoscaling.Earliest(since, max(a.StartTime, a.LastServed))
		}
	}
	failures := g.LaunchFailures
	for a := range f.recent(g) {
		isUnrelated := since != autoscaling.Never && a.EndTime != autoscaling.Never && since.Sub(a.EndTime) > stallPatience
		if failures <= 0 {
			break
		}
		if a.LaunchesFailed > 0 && !isUnrelated {
			failures -= a.LaunchesFailed
			since = autoscaling.Earliest(since, a.StartTime)
		}
	}
	return since
}

// shortSince returns when the shortage of a group that launches nothing began: with the condition that shows it, or else
// with the last change that may have caused it.
func (f *finder) shortSince(g *autoscaling.Group) autoscaling.Time {
	for _, c := range g.Conditions {
		if c.Type == autoscaling.ConditionBelowDesired || c.Type == autoscaling.ConditionWaitingForRemoval {
			return c.Time
		}
	}
	since := g.CreateTime
	for i := range f.Instances(g.UID) {
		since = max(since, i.UnhealthySince())
	}
	for a := range f.recent(g) {
		if a.Status != autoscaling.ActivityRejected {
			return max(since, a.StartTime)
		}
	}
	return since
}

// aboveDesired adds the surplus of a paused group. That of an active one is the condition ABOVE_DESIRED.
func (f *finder) aboveDesired(g *autoscaling.Group) {
	if g.State == autoscaling.GroupPaused && assess.StandingCapacity(f.Reader, g.UID) > g.Desired {
		f.addStall(g, stall{
			kind: KindScaleInHeld, since: max(g.CreateTime, f.lastMove(g).StartTime), why: note.GroupPaused(g.ID),
			problem: fmt.Sprintf("group %s stays above its desired capacity of %d", g.ID, g.Desired),
		})
	}
}

// heldRefresh adds a deploy or rollback that does not advance. The waits that its settings ask for do not count.
func (f *finder) heldRefresh(g *autoscaling.Group) {
	r := g.Refresh
	if !r.Runs() || r.AwaitsAlarm() || mentions(r.Progress, note.RefreshWarmsUp(""), note.RefreshWaitsForClients()) {
		return
	}
	s := stall{
		kind: KindRefreshHeld, problem: refreshName(r) + " does not advance", why: r.Progress,
		since:    cmp.Or(r.FrozenTime, max(r.StartTime, r.ProgressTime, g.RefreshWaitEnd()).Add(r.Warmup)),
		fallback: remedy{"remove the cause, or end the refresh", asctl(g.Namespace, "group cancel-refresh", g.ID)},
	}
	launch := autoscaling.InstanceID(firstValue(r.Progress, note.RefreshWaitsForLaunch("", "")))
	if i := f.Instance(g.UID, launch); i != nil && f.now.Sub(i.CreateTime) >= stallPatience {
		s.problem += ", because a launch does not end"
	} else if i != nil && assess.EndsPredecessor(i) {
		return // a wave has just started
	}
	if mentions(r.Progress, note.RefreshWaitsForDesired(), note.RefreshWaitsForSource("")) {
		if o := upkeep.WhyShort(f.Reader, g, f.now); o != nil {
			s.why = note.Because(s.why, o.Why)
		}
	}
	f.addStall(g, s)
}

// withdrawn adds an instance that a refresh has taken back, and that works on for as long as it renews its protection.
func (f *finder) withdrawn(g *autoscaling.Group) {
	if f.Counts(g.UID).ByState[autoscaling.Standby] == 0 && !g.Exclusive {
		return
	}
	for i := range f.Instances(g.UID) {
		if i.WithdrawTime() == autoscaling.Never || !assess.IsStaying(i) {
			continue
		}
		v := disruption.Decide(f.Reader, g, i, disruption.Rollback, f.now)
		if v.MayGo() {
			continue
		}
		f.addStall(g, stall{
			kind: KindRefreshHeld, resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID),
			problem: fmt.Sprintf("instance %s still runs a version that was withdrawn", i.ID),
			since:   i.WithdrawTime(), why: v.Why(), isSurprising: true, fallback: remedyForHold(f.Reader, v),
		})
	}
}

// offerRollback adds the way back to the findings about failing instances, if their version was deployed untried.
func (f *finder) offerRollback(g *autoscaling.Group, told []Finding) {
	r := g.Refresh
	if len(told) == 0 || !r.Is(autoscaling.RefreshSuccessful) || r.Replaced > 0 || r.Source.Digest == r.Target.Digest {
		return
	}
	if v := assess.ConfigurationOf(f.Reader, g); v == nil || v.Digest != r.Target.Digest || f.hasSteadyInstance(g) {
		return
	}
	offer := fmt.Sprintf("Version %s was deployed while no instance served, so it was not tried; `%s` returns to %s.",
		r.Target, asctl(g.Namespace, "group rollback", g.ID), r.Source)
	for n := range told {
		t := &told[n]
		isFailure := t.class != "" || t.Kind == KindNothingServes
		if isFailure && t.class != classObstacle {
			t.Advice = strings.TrimSpace(t.Advice + " " + offer)
		}
	}
}

// strandedStandby adds an instance whose return from standby would be refused. It is a warning once that has happened.
func (f *finder) strandedStandby(g *autoscaling.Group) {
	if f.Counts(g.UID).ByState[autoscaling.Standby] == 0 {
		return
	}
	for i := range f.Instances(g.UID) {
		size := g.Desired + i.Capacity()
		if i.State != autoscaling.Standby || i.IsSetAside() || size <= g.Max {
			continue
		}
		name := g.ID + "/" + string(i.ID)
		found := Finding{
			Kind: KindStandbyCannotReturn, Severity: Notice, Since: i.StateTime,
			Resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID), Group: autoscaling.GroupResource(g.Namespace, g.ID),
			Problem: fmt.Sprintf("instance %s cannot return from standby while the group is at max_size %d", i.ID, g.Max),
			Cause:   "its return raises the desired capacity", Next: "it stays on standby",
			Advice:  "raise max_size, run `" + asctl(g.Namespace, "instance exit-standby", name) + "`, and lower max_size again",
			Command: raiseMaxCommand(g, size),
		}
		for a := range f.recent(g) {
			if a.Kind == autoscaling.ExitStandby && a.Reason == autoscaling.OutOfRange && a.LastTime >= i.StateTime {
				found.Severity = Warning
			}
		}
		f.add(found)
		return
	}
}
