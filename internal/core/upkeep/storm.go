package upkeep

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// This file keeps instances from being replaced for a trouble that they share, such as a slow database.
//
// Checks see its start and its end one instance after the other. So a failed check counts only after one more round of
// checks, and the same wait follows the trouble. In between, a storm holds all replacements. If all instances fail but
// are too few for a storm, one is replaced after a minute, and its successor shows whether that helps.

const (
	// minStorm is the least number of unhealthy instances that is a storm.
	minStorm = 3
	// briefTrouble is how long all instances may fail their checks before one is replaced.
	briefTrouble = time.Minute
	// The state lacks the intervals of a pool's check and of a container's own. These rounds cover their defaults.
	poolRound    = 5 * time.Second
	machineRound = 30 * time.Second
)

var (
	stormHolds        = &assess.Obstacle{Kind: assess.ByStorm, Why: note.StormHolds()}
	allFailChecks     = &assess.Obstacle{Kind: assess.ByStorm, Why: note.AllFailChecks()}
	awaitsOtherChecks = &assess.Obstacle{Kind: assess.ByTurn, Why: note.AwaitsOtherChecks()}
)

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

// allFail reports whether the running instances in service all fail a check. That begins with two of them, and lasts
// while one is left.
func allFail(r fsm.Reader, g *autoscaling.Group) bool {
	if r.Counts(g.UID).Doubted == 0 {
		return false
	}
	failing := 0
	for i := range r.Instances(g.UID) {
		if i.State != autoscaling.InService || !i.MachineRunning || i.HostLost {
			continue
		}
		if !i.FailsCheck() {
			return false
		}
		failing++
	}
	awaitsSuccessor := g.AllFailSince != 0 && r.Counts(g.UID).Serving < g.Desired
	return failing >= 2 || awaitsSuccessor
}

// withStormGuard returns the group as guardStorm would leave it, which is g itself if nothing changes.
func withStormGuard(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *autoscaling.Group {
	storm := isStorm(r, g)
	all := allFail(r, g)
	if storm == g.StormHeld && all == (g.AllFailSince != 0) {
		return g
	}
	guarded := *g
	guarded.StormHeld = storm
	guarded.AllFailSince = 0
	if all {
		guarded.AllFailSince = cmp.Or(g.AllFailSince, now)
	}
	if !storm && !all {
		guarded.StormEndTime = now
	}
	return &guarded
}

// guardStorm records the start or the end of a shared trouble, and returns the group.
func guardStorm(tx *fsm.Tx, g *autoscaling.Group) *autoscaling.Group {
	guarded := withStormGuard(tx.Reader, g, tx.Now())
	if guarded == g {
		return g
	}
	if guarded.StormHeld {
		why := note.ManyUnhealthy(g.HealthCheck.StormThreshold)
		lifecycle.RaiseCondition(tx, guarded, autoscaling.ConditionHealthStorm, "MANY_UNHEALTHY", why)
	} else {
		lifecycle.ClearCondition(tx, guarded, autoscaling.ConditionHealthStorm)
	}
	tx.PutGroup(guarded)
	return tx.Group(g.UID)
}

// doubtOfChecks returns why the group does not act on checks that may be wrong about many instances, or nil.
func doubtOfChecks(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	counts := r.Counts(g.UID)
	launchesFail := g.LaunchFailures > 0 && counts.Serving < g.Desired
	awaitsSuccessor := launchesFail || assess.LaunchingCount(counts) > 0 || counts.ByState[autoscaling.InService] < 2
	switch {
	case g.StormHeld:
		return stormHolds
	case judge.ComparesChecks(g.Refresh):
		return &assess.Obstacle{Kind: assess.ByRefresh, Why: note.ChecksCompared(g.Refresh.ID)}
	case g.AllFailSince != 0 && now < g.AllFailSince.Add(briefTrouble):
		return allFailChecks
	case triesOneReplacement(g) && awaitsSuccessor:
		return allFailChecks
	}
	return nil
}

// triesOneReplacement reports whether all instances fail, and the user has not turned the storm guard off.
func triesOneReplacement(g *autoscaling.Group) bool {
	return g.AllFailSince != 0 && g.HealthCheck.StormThreshold < 100
}

// roundEnd returns when the other instances have been checked since this one has failed, or since a shared trouble has
// ended. It is 0 if there are no others.
func roundEnd(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) autoscaling.Time {
	if r.Counts(g.UID).ByState[autoscaling.InService] < 2 {
		return 0
	}
	round := poolRound
	for _, b := range g.Balancers {
		round = max(round, poolRound+b.HealthTimeout)
	}
	switch probe := g.For(i).HealthCheck.Probe; {
	case i.UnhealthySource() == autoscaling.SourceMachineCheck:
		round = machineRound
	case probe != nil && i.ProbeChecked:
		round = max(round, probe.Interval+probe.Timeout)
	}
	return max(cmp.Or(i.FailingSince(), i.UnhealthySince()), g.StormEndTime).Add(round)
}

// nextDoubtEnd returns when the next of these waits ends; 0: none does by itself.
func nextDoubtEnd(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (next autoscaling.Time) {
	if g.StormHeld || r.Counts(g.UID).Doubted == 0 {
		return 0
	}
	if end := g.AllFailSince.Add(briefTrouble); g.AllFailSince != 0 && now < end {
		return end
	}
	for i := range r.Instances(g.UID) {
		if i.State != autoscaling.InService || !i.UnhealthySource().IsFallible() {
			continue
		}
		if end := roundEnd(r, g, i); now < end {
			next = autoscaling.Earliest(next, end)
		}
	}
	return next
}
