package replace

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// causeRule is how the replacements for one cause differ from the others.
type causeRule struct {
	// isBroken: the instance is of little use. It leaves first unless min_healthy_percent is 100, and then also if no
	// replacement could follow. The caller bounds how many leave.
	isBroken bool
	// mayReturn: it stays until its replacement serves, whatever the group's maintenance and the free capacity are.
	mayReturn bool
	// isRequested: a caller waits. A canary is replaced, too, and leaving first is the last resort.
	isRequested bool
	// awaitsHost: it waits for a host that is being rented, and for instances that give way.
	awaitsHost bool
	// mayLeaveGap: it leaves although anti_affinity leaves no host for its replacement.
	mayLeaveGap bool
	// mustEnd: it leaves first if it counts for more than the surge.
	mustEnd bool
	// keepsMinimum: it never leaves first if min_healthy_percent is 100.
	keepsMinimum bool
	// startsBesideHeld: a canary may start beside it while it is held.
	startsBesideHeld bool
	// ignores are obstacles despite which its replacement is recorded. That one then waits or fails.
	ignores assess.ObstacleKind
	// awaitsRoom reports whether capacity may become free, so that no instance has to leave for it.
	awaitsRoom func(fsm.Reader, *autoscaling.Group, autoscaling.Time) bool
}

var causeRules = [...]causeRule{
	disruption.Health:  {isBroken: true, awaitsRoom: usesOwnRoom},
	disruption.Age:     {awaitsHost: true, awaitsRoom: mayFindRoom},
	disruption.Silence: {awaitsHost: true, awaitsRoom: mayFindRoom},
	disruption.Drain:   {awaitsHost: true, mayLeaveGap: true, awaitsRoom: mayFindRoom},
	disruption.Deploy:  {awaitsHost: true, mustEnd: true, keepsMinimum: true, startsBesideHeld: true, awaitsRoom: freesRoomForCanary},
	disruption.Request: {
		isRequested: true, awaitsRoom: isUnsettled,
		ignores: assess.ByTerminateSuspension | assess.ByDeletion | assess.ByProvider | assess.Barriers | assess.ByBackoff | assess.ByTrialLaunch,
	},
}

// lostHostRule is that of bad health, for an instance that was given up with its host.
var lostHostRule = causeRule{isBroken: true, mayReturn: true, awaitsRoom: usesOwnRoom}

func ruleFor(cause disruption.Cause, i *autoscaling.Instance) *causeRule {
	if cause == disruption.Health && i.HostLost {
		return &lostHostRule
	}
	return &causeRules[cause]
}

// isOfNoUse reports whether nothing is lost if the instance leaves before its replacement serves.
func (p *Replacer) isOfNoUse(rule *causeRule, i *autoscaling.Instance) bool {
	return rule.isBroken && !rule.mayReturn && disruption.Decide(p.r, p.g, i, disruption.OptionalRepair, p.now).MayGo()
}

// leastSurge returns the capacity that must be left of the surge for any replacement to start.
func (c *causeRule) leastSurge(r fsm.Reader, g *autoscaling.Group) int32 {
	mayLeaveFirst := c.mustEnd || c.isBroken
	if mayLeaveFirst && assess.StandingCapacity(r, g.UID) > g.Desired {
		return 0 // weights and protections can keep a group above desired, and use up its surge permanently
	}
	if v := assess.ConfigurationOf(r, g); v != nil && c.isRequested {
		return min(assess.Lightest(v), g.Surge())
	}
	return 1
}

// usesOwnRoom reports whether a group that launches first lacks capacity because a replacement that is starting takes
// it, or an instance that is leaving, such as a replacement that has failed.
func usesOwnRoom(r fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) bool {
	if !g.Maintenance.LaunchFirst() {
		return false
	}
	return r.Counts(g.UID).Replacing > 0 || admission.FreesRoom(r, g)
}

// mayFindRoom is usesOwnRoom for healthy instances. They also stay while failed launches close a zone or a host, which
// may have room.
func mayFindRoom(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	if !g.Maintenance.LaunchFirst() {
		return false
	}
	for h := range r.Hosts(assess.ProviderOf(r, g)) {
		if g.LaunchFailures > 0 && now < h.RetryTime {
			return true
		}
	}
	return admission.NextBackoffEnd(g, now) != 0 || usesOwnRoom(r, g, now)
}

func freesRoomForCanary(r fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) bool {
	return admission.HasSurge(g) && g.Refresh.Is(autoscaling.RefreshCanary) && admission.FreesRoom(r, g)
}

// isUnsettled reports whether leaving first is not the only way, or would not help.
func isUnsettled(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	limit, limited := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	exceedsQuota := limited && admission.UsedQuota(r, g) > limit
	return exceedsQuota || assess.LaunchingCount(r.Counts(g.UID)) > 0 || mayFindRoom(r, g, now)
}

func terminateSuspension(g *autoscaling.Group) *assess.Obstacle {
	return admission.Suspension(g, autoscaling.ProcessTerminate, assess.ByTerminateSuspension)
}

// HostsAwaited returns the obstacle of a host group, which replaces its next host when the last one is gone; or nil.
func HostsAwaited(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	if g.HostGroup == nil {
		return nil
	}
	mendsHosts := g.Refresh.Runs() && len(admission.FailingHosts(r, g, now)) > 0 // the drain may depend on that
	if mendsHosts || !admission.FreesRoom(r, g) {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByRemovals, Why: note.WaitsForRemovals(), Wake: now.Add(assess.HostsInterval)}
}

// ObstacleToLaunchFirst returns why a drain would not start a replacement before an instance of the group leaves, even
// if a host had room and it were the instance's turn; or nil. A host group asks it before it empties a host.
func ObstacleToLaunchFirst(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	if o := cmp.Or(admission.ObstacleOf(r, g, now, ^(assess.ByPause|assess.ByLaunchSuspension)), terminateSuspension(g)); o != nil {
		return o
	}
	if !admission.HasSurge(g) {
		return noSurge
	}
	if end := admission.NextBackoffEnd(g, now); end != 0 && g.LaunchFailures > 0 { // the room may be in the zone that is held
		return &assess.Obstacle{Kind: assess.ByBackoff, Why: note.HeldAfterFailures(g.LastLaunchError), Wake: end}
	}
	return admission.ObstacleOf(r, g, now, assess.ByConfiguration|assess.ByDeletion|assess.Delays|assess.LackOfHosts|assess.ByTrialLaunch)
}

// WhyForcedOutFirst returns why no replacement can be launched beside an instance that leaves without a verdict,
// because its drain is forced; or nil.
func WhyForcedOutFirst(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) *assess.Obstacle {
	p := Replacer{r: r, g: g, now: now, halt: admission.ObstacleOf(r, g, now, ^(assess.ByPause | assess.ByLaunchSuspension))}
	return cmp.Or(p.whyNeverBeside(&causeRules[disruption.Drain], i), admission.ReplacementStart(r, g, now, disruption.Drain).LackOfRoom())
}
