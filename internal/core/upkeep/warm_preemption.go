package upkeep

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// preemptionPause is how long a pool is not filled after a preemption, beyond the time that its machines may take to
// stop. The group that needs the room looks for it every hostsPause.
const preemptionPause = time.Minute

// PreemptionVictims returns the warm instances, of any group, that have to leave the quota so that the group can
// launch, or can start a job. replaces is what NeedsSurge returns.
func PreemptionVictims(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	replaces bool) []*autoscaling.Instance {
	if !r.HasWarmGroups() || admission.RoomInQuota(r, g) > 0 {
		return nil
	}
	if victims := victimsOfJobs(r, g, now); len(victims) > 0 {
		return victims
	}
	if !mayLaunch(r, g) {
		return nil
	}
	c := r.Counts(g.UID)
	n := wantedCapacity(r, g) - assess.StandingCapacity(r, g.UID)
	start := admission.NextStart(r, g, now)
	switch room, _ := c.Usage.Room(&g.GroupSpec); {
	case n > 0:
		n = min(n-resumableCapacity(r, g, now, n), room)
	case c.Lost > c.Replacing:
		n = c.Lost - c.Replacing
		start = admission.ReplacementStart(r, g, now, disruption.Health)
	case replaces && isAtRest(r, g, now) && !assess.Suspends(g, autoscaling.ProcessTerminate):
		n = 1
		start = admission.ReplacementStart(r, g, now, disruption.Age)
		if isReplacing(g) {
			start = admission.ReplacementStart(r, versions.AtRefreshGoal(g), now, disruption.Deploy)
		}
	}
	if n <= 0 {
		return nil
	}
	return staying(start.WarmToPreempt(min(n, assess.Portion)))
}

// victimsOfJobs returns the warm instances that hold the quota that one of the group's jobs waits for.
func victimsOfJobs(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) []*autoscaling.Instance {
	for j := range r.Jobs(g.UID) {
		if j.State != autoscaling.Initial || admission.DescribePredecessor(r, g, j.ID) != "" {
			continue
		}
		if victims := staying(admission.StartOfJob(r, j, now).WarmToPreempt(1)); len(victims) > 0 {
			return victims
		}
	}
	return nil
}

func staying(all []*autoscaling.Instance) []*autoscaling.Instance {
	return slices.DeleteFunc(all, func(i *autoscaling.Instance) bool { return !assess.IsStaying(i) })
}

// Preempt removes the instances that PreemptionVictims returns.
func Preempt(tx *fsm.Tx, group autoscaling.UID, replaces bool) {
	g := tx.Group(group)
	if g == nil {
		return
	}
	preemptWarm(tx, PreemptionVictims(tx.Reader, g, tx.Now(), replaces))
}

// preemptWarm removes warm instances of any groups, whose pools then are not filled for a while.
func preemptWarm(tx *fsm.Tx, all []*autoscaling.Instance) {
	victims, pauses := map[autoscaling.UID][]placement.Choice{}, map[autoscaling.UID]time.Duration{}
	for _, i := range all {
		victims[i.Group] = append(victims[i.Group], placement.Choice{Instance: i, Why: note.WarmGivesWay()})
		pauses[i.Group] = preemptionPause + assess.StopTimeout(i)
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
