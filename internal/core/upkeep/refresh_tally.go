package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/fsm"
)

// maxRefreshVictims bounds the old instances among which a wave chooses.
const maxRefreshVictims = 1000

// RefreshTally gathers, while a pass goes through a group's instances, what its refresh depends on. New instances are
// those of the refresh's goal, which in a rollback is its source.
type RefreshTally struct {
	// Images may be nil.
	Images Images
	// Verdict is set by Due.
	Verdict judge.Verdict
	// Obstacle is set by Due: why the wave that is due does not start.
	Obstacle *assess.Obstacle

	r            fsm.Reader
	g            *autoscaling.Group
	f            *autoscaling.RefreshStatus // nil: the group has had no refresh
	now          autoscaling.Time
	goal, source versions.VersionMatcher
	steady       bool // a wave may start
	restarts     bool // it is not steady, and a finished worker awaits its successor

	unwanted []autoscaling.InstanceID // leave without a replacement
	sorted   judge.Instances

	capacity  int32                    // of the new instances
	canaries  []autoscaling.InstanceID // in service
	launching *autoscaling.Instance    // the new instance that has been launching longest
	earlier   *autoscaling.Instance    // has had the goal since before the refresh, and could be replaced
	warmTime  autoscaling.Time         // when the refresh's Warmup has ended for the instances in service

	replaced, remaining, skipped int32
	victims                      []*autoscaling.Instance // can be replaced now
	protected                    []*autoscaling.Instance // are replaced when their protections expire
	kept                         *autoscaling.Instance   // is in service, and protected without an end
	keptCapacity                 int32                   // of all such instances
	awaited                      note.Note               // names a skipped instance that the refresh waits for
	keepsClients                 bool                    // an old instance drains, and has clients that stay with it
	lingering                    *autoscaling.Instance   // is out of service, and keeps its room until its task or hook ends
	working                      []*autoscaling.Instance // are single-use, in service, and skipped
}

// NewRefreshTally starts a tally of the group.
func NewRefreshTally(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) RefreshTally {
	t := RefreshTally{r: r, g: g, f: g.Refresh, now: now}
	switch {
	case t.f.Runs():
		t.goal, t.source = versions.MatchRefreshGoal(r, t.f), versions.MatchVersion(r, t.f.Source.Digest)
		if t.f.GoesBack() {
			t.source = t.goal
		}
		settled := isAtRest(r, g, now) || isOutOfRoom(r, g, now)
		t.steady = settled && (t.f.Owed == 0 || owesInVain(r, g, now))
		if g.SingleUse {
			t.steady = isBetweenWaves(r, g)
		}
		t.restarts = !t.steady && versions.AwaitsRestart(r, g)
	case t.f.Is(autoscaling.RefreshSuccessful):
		t.goal = versions.MatchVersion(r, t.f.Target.Digest)
	}
	return t
}

// isOutOfRoom reports whether the group has all the capacity that the hosts and the quota will give it.
func isOutOfRoom(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	by := r.Counts(g.UID)
	leaving := by.ByState[autoscaling.Terminating] + by.ByState[autoscaling.TerminatingWait] + by.ByState[autoscaling.TerminatingProceed]
	if g.State != autoscaling.GroupActive || assess.LaunchingCount(by)+by.ToLaunch+by.ToRemove+leaving > 0 {
		return false
	}
	if hasOnlyWithdrawn := by.Counted == 0 && by.ByState[autoscaling.Standby] > 0 && by.Usage.LeavingServed > 0; hasOnlyWithdrawn {
		return false
	}
	return admission.NextStart(r, g, now).Obstacle().Is(^assess.ComingRoom) || admission.RoomInQuota(r, g) == 0
}

// owesInVain reports whether what a wave has removed is above the floor, and no host has room for it. It then waits like growth.
func owesInVain(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	return !admission.NextStart(r, g, now).Displaces() && g.HostGroup == nil && !admission.FreesRoom(r, g) && admission.IsOutOfRoom(r, g, now)
}

// Add counts an instance.
func (t *RefreshTally) Add(i *autoscaling.Instance) {
	switch {
	case t.f == nil || i.Warm:
	case !assess.IsStaying(i):
		t.addLeaving(i)
	case t.isUnwanted(i):
		t.addUnwanted(i)
	case !t.f.Runs():
	case i.IsSetAside():
		t.lingering = i
	case i.WithdrawTime() != 0:
		t.addOld(i)
	case t.goal.Matches(i) && !storage.StopsToRedoPreDeploy(t.r, t.g):
		t.addNew(i)
		t.sorted.OfGoal = append(t.sorted.OfGoal, i)
		t.addWarmup(i)
	default:
		t.addOld(i)
		t.sorted.Others = append(t.sorted.Others, i)
		t.addWarmup(i)
	}
}

func (t *RefreshTally) decide(i *autoscaling.Instance, cause disruption.Cause) disruption.Verdict {
	return disruption.Decide(t.r, t.g, i, cause, t.now)
}

// addUnwanted has the instance removed or withdrawn.
func (t *RefreshTally) addUnwanted(i *autoscaling.Instance) {
	if len(t.unwanted) < assess.Portion {
		t.unwanted = append(t.unwanted, i.ID)
	}
}

func (t *RefreshTally) addLeaving(i *autoscaling.Instance) {
	isSticky := func(b autoscaling.BalancerRef) bool { return b.Affinity == autoscaling.AffinityInstance }
	drains := func(b autoscaling.BalancerAttachment) bool { return b.State == autoscaling.AttachmentDraining }
	hasClients := slices.ContainsFunc(t.g.Balancers, isSticky) && slices.ContainsFunc(i.Balancers, drains)
	if hasClients && t.f.Advances() && !t.goal.Matches(i) {
		t.keepsClients = true
	}
	takesItsTime := i.StopTimeout > autoscaling.DefaultStopTimeout || i.IsFinishing()
	stopsSlowly := i.Step == autoscaling.StepStop && takesItsTime && !assess.IsHostSilent(t.r, i)
	if stopsSlowly || i.State == autoscaling.TerminatingWait {
		t.lingering = i
	}
}

// addWarmup notes when an instance that the refresh relies on has warmed up: one of its waves, or one that was launched
// within about a warm-up of its last progress, as in place of a lost one. Later launches could hold it up for ever.
func (t *RefreshTally) addWarmup(i *autoscaling.Instance) {
	f := t.f
	warmsUp := f.Warmup > 0 && f.HasCanaries() && i.State == autoscaling.InService
	if !warmsUp {
		return
	}
	switch isEarly := i.CreateTime < f.ProgressTime.Add(f.Warmup+time.Minute); {
	case f.Finished > 0 && f.State == autoscaling.RefreshCanary: // a canary has done all its work
	case f.Finished > 0: // no worker may last a whole warm-up, so its successor continues it
		t.warmTime = max(t.warmTime, min(i.StateTime, f.ProgressTime).Add(f.Warmup))
	case i.Canary, isEarly:
		t.warmTime = max(t.warmTime, i.StateTime.Add(f.Warmup))
	}
}

// isUnwanted reports whether the instance is a canary that will not be promoted, or a launch that the refresh would
// wait for in vain, up to launch_timeout, only to replace it.
func (t *RefreshTally) isUnwanted(i *autoscaling.Instance) bool {
	f := t.f
	switch v := t.decide(i, disruption.Rollback); {
	case i.WithdrawTime() != 0:
		return v.MayGo() || replace.CanStepAside(t.g, i)
	case i.Canary:
		return replace.IsLeftoverCanary(t.g, i) || !t.goal.Matches(i)
	case v.By(disruption.SingleUse):
		return isTakenBack(t.g, v) && !t.goal.Matches(i)
	case f.Runs() && isSurplusSuccessor(t.r, t.g, v):
		return !t.goal.Matches(i) && !t.source.Matches(i)
	case !assess.IsFirstLaunch(i):
		return false
	case f.State == autoscaling.RefreshSuccessful:
		return i.CreateTime <= f.OldLaunchesUntil() && !t.goal.Matches(i)
	case f.AwaitsAlarm():
		return !t.source.Matches(i)
	case storage.StopsToRedoPreDeploy(t.r, t.g):
		return true
	case !f.Runs(), t.goal.Matches(i):
		return false
	case t.g.NeedsPreDeploy(f.Goal().Digest): // the source is all that can start until the job has succeeded
		return t.g.Exclusive || !t.source.Matches(i)
	}
	delaysRecovery := f.Promoted && t.r.Counts(t.g.UID).Serving == 0
	return f.Fast || delaysRecovery || !t.source.Matches(i)
}

// isSurplusSuccessor reports whether the instance and the one that it was to replace both stay for their tasks. Like a
// canary, it uses the surge. v is its verdict for a rollback.
func isSurplusSuccessor(r fsm.Reader, g *autoscaling.Group, v disruption.Verdict) bool {
	i := v.Instance()
	isBusy := i.State == autoscaling.InService && v.ByProtection()
	if !isBusy || i.Replaces == "" {
		return false
	}
	predecessor := r.Instance(g.UID, i.Replaces)
	return predecessor != nil && predecessor.State.Counted() && assess.StandingCapacity(r, g.UID) > g.Desired
}

func (t *RefreshTally) addNew(i *autoscaling.Instance) {
	if !i.State.Counted() {
		return
	}
	t.capacity += i.Capacity()
	if i.CreateTime < max(t.f.StartTime, t.f.RollbackTime) {
		if i.State == autoscaling.InService && !t.decide(i, disruption.Deploy).ByProtection() {
			t.earlier = i
		}
		t.sorted.Carried = append(t.sorted.Carried, i)
		return
	}
	t.sorted.New = append(t.sorted.New, i)
	switch {
	case i.State != autoscaling.InService:
		if t.launching == nil || i.CreateTime < t.launching.CreateTime {
			t.launching = i
		}
	case i.Canary:
		t.canaries = append(t.canaries, i.ID)
	default:
		t.replaced++
	}
}

func (t *RefreshTally) addOld(i *autoscaling.Instance) {
	v := t.decide(i, disruption.Deploy)
	staysProtected := v.By(disruption.Protection)
	outOfService := !i.State.Counted() || i.HostLost
	if staysProtected && i.State == autoscaling.InService && i.Origin != autoscaling.OriginAttached {
		t.kept = i
		t.keptCapacity += i.Capacity()
		t.sorted.Carried = append(t.sorted.Carried, i)
	}
	if i.Origin == autoscaling.OriginAttached || outOfService || staysProtected {
		t.addSkipped(i, staysProtected)
		return
	}
	if v.Action == disruption.Skip {
		t.addWorking(i)
		return
	}
	t.remaining++
	t.sorted.Old = append(t.sorted.Old, i)
	switch {
	case !v.MayGo():
		if i.State == autoscaling.InService && len(t.protected) < maxRefreshVictims {
			t.protected = append(t.protected, i)
		}
	case t.steady && i.State == autoscaling.InService && len(t.victims) < maxRefreshVictims:
		t.victims = append(t.victims, i)
	}
}
