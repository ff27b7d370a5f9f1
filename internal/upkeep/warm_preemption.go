package upkeep

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// preemptionPause is how long a pool is not filled after a preemption, beyond the time that its machines may take to
// stop. The group that needs the room looks for it every hostsPause.
const preemptionPause = time.Minute

// PreemptionVictims returns the warm instances, of any group, that have to leave so that the group can launch, or
// can start a job. replaces is what NeedsSurge returns.
func PreemptionVictims(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	replaces bool) []*autoscaling.Instance {
	if !r.HasWarmGroups() {
		return nil
	}
	if victims := victimsOfJobs(r, g, now); len(victims) > 0 {
		return victims
	}
	if !mayLaunch(r, g) {
		return nil
	}
	c := r.Counts(g.UID)
	n := wantedCapacity(r, g) - lifecycle.StandingCapacity(r, g.UID)
	switch room, _ := c.Usage.Room(&g.GroupSpec); {
	case n > 0:
		n = min(n-resumableCapacity(r, g, now, n), room)
	case c.Lost > c.Replacing:
		n = c.Lost - c.Replacing
	case replaces && isAtRest(r, g, now) && !lifecycle.Suspends(g, autoscaling.ProcessTerminate):
		if n = 1; isReplacing(g) {
			g = lifecycle.AtRefreshGoal(g)
		}
	}
	if n <= 0 {
		return nil
	}
	if onlyGrows := !replaces && c.Lost == 0 && lifecycle.IsGrowth(r, g); onlyGrows {
		return staying(lifecycle.WarmToPreemptForGrowth(r, g, now, min(n, lifecycle.Portion)))
	}
	return staying(lifecycle.WarmToPreempt(r, g, now, min(n, lifecycle.Portion)))
}

// victimsOfJobs returns the warm instances that hold the host or the quota that one of the group's jobs waits for.
func victimsOfJobs(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) []*autoscaling.Instance {
	for j := range r.Jobs(g.UID) {
		if j.State != autoscaling.Initial || lifecycle.DescribePredecessor(r, g, j.ID) != "" {
			continue
		}
		v := r.ConfigurationVersion(j.Configuration, j.Version)
		if victims := staying(lifecycle.WarmToPreemptForJob(r, g, v, now)); len(victims) > 0 {
			return victims
		}
	}
	return nil
}

func staying(all []*autoscaling.Instance) []*autoscaling.Instance {
	return slices.DeleteFunc(all, func(i *autoscaling.Instance) bool { return !lifecycle.IsStaying(i) })
}

// Preempt removes the instances that PreemptionVictims returns.
func Preempt(tx *fsm.Tx, group autoscaling.UID, replaces bool) {
	g := tx.Group(group)
	if g == nil {
		return
	}
	victims, pauses := map[autoscaling.UID][]placement.Choice{}, map[autoscaling.UID]time.Duration{}
	for _, i := range PreemptionVictims(tx.Reader, g, tx.Now(), replaces) {
		victims[i.Group] = append(victims[i.Group], placement.Choice{Instance: i, Why: note.WarmGivesWay()})
		pauses[i.Group] = preemptionPause + lifecycle.StopTimeout(i)
	}
	for _, owner := range slices.Sorted(maps.Keys(victims)) {
		removeWarm(tx, owner, victims[owner])
		tx.ChangeGroup(owner, func(g *autoscaling.Group) bool {
			g.WarmRetryTime = max(g.WarmRetryTime, tx.Now().Add(pauses[owner]))
			return true
		})
	}
}

// NeedsSurge reports whether the group has healthy instances to replace, and launches their replacements first.
func (t *Tally) NeedsSurge(refresh *RefreshTally) bool {
	if _, most := t.g.Maintenance.Percents(); most <= 100 {
		return t.isWorn && t.drains != nil // the others leave first, and make room
	}
	hasWave := isReplacing(t.g) && len(refresh.victims) > 0
	return t.isWorn || hasWave
}
