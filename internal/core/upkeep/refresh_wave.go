package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// wave returns the step that replaces at most this many of the old instances; nil: none can be replaced now.
func (d *refreshDecision) wave(old []*autoscaling.Instance, most int32) *RefreshStep {
	d.obstacle = storage.JobBeforeGap(d.r, d.g)
	if d.obstacle != nil {
		return nil
	}
	p := planWave(d.r, d.g, d.now, old, most)
	d.wakeAt(p.wake)
	d.obstacle = p.obstacle
	var ids []autoscaling.InstanceID
	for _, i := range p.victims() {
		ids = append(ids, i.ID)
	}
	if len(ids) == 0 {
		return nil
	}
	if step, waits := d.awaitImage(p); waits {
		return step
	}
	return &RefreshStep{kind: stepWave, instances: ids, message: describeWave(d.f)}
}

func planWave(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, old []*autoscaling.Instance, most int32) *Maintenance {
	p := &Maintenance{}
	p.planWorn(r, versions.AtRefreshGoal(g), now, worn{g: g, kind: disruption.Deploy, instances: old, most: int(most)})
	return p
}

// startWave replaces the instances that are still in service and unprotected. A replacement may not fit until its
// instance has left. The refresh records that capacity as Owed, and convergence launches it.
func startWave(tx *fsm.Tx, g *autoscaling.Group, ids []autoscaling.InstanceID) {
	old := slices.DeleteFunc(slices.Collect(named(tx.Reader, g.UID, ids)), func(i *autoscaling.Instance) bool {
		isProtected := disruption.Confirm(tx, i, disruption.Deploy).ByProtection()
		isKept := isProtected && !g.Refresh.Is(autoscaling.RefreshCanary)
		return i.State != autoscaling.InService || isKept
	})
	p, before := planWave(tx.Reader, g, tx.Now(), old, int32(len(old))), assess.StandingCapacity(tx.Reader, g.UID)
	worn{g: g, kind: disruption.Deploy}.replace(tx, g, p)
	if owed := before - assess.StandingCapacity(tx.Reader, g.UID); owed > 0 {
		owe(tx, g.UID, owed)
	}
}

// owe records that the refresh has removed capacity, so that the next launches are of its goal.
func owe(tx *fsm.Tx, group autoscaling.UID, capacity int32) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		f := *g.Refresh
		f.Owed = capacity
		g.Refresh = &f
		return true
	})
}

// promoteCanaries makes ordinary instances of the canaries, and removes those that they replace.
func promoteCanaries(tx *fsm.Tx, g *autoscaling.Group, canaries []autoscaling.InstanceID) {
	var replaced []autoscaling.InstanceID
	for _, id := range canaries {
		tx.ChangeInstance(g.UID, id, func(i *autoscaling.Instance) bool {
			victim := tx.Instance(g.UID, i.Replaces)
			hasVictim := i.Canary && victim != nil && victim.State.Counted()
			if hasVictim && disruption.Confirm(tx, victim, disruption.Deploy).MayGo() {
				replaced = append(replaced, victim.ID)
			}
			i.Canary = false
			return true
		})
	}
	w := worn{g: g, kind: disruption.Deploy}
	lifecycle.RemoveForRefresh(tx, g, slices.Collect(named(tx.Reader, g.UID, replaced)), w.cause(nil, len(replaced)), w.reason(nil))
}

// outlastsCancel reports whether the instance was warming up when its refresh was cancelled, and may have a job.
func outlastsCancel(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	warmedUp := g.Refresh.Warmup > 0 && g.Refresh.Is(autoscaling.RefreshCancelled) && i.Canary && i.Served
	return warmedUp && !disruption.Decide(r, g, i, disruption.Warmup, now).MayGo()
}

func removeUnwanted(tx *fsm.Tx, g *autoscaling.Group, ids []autoscaling.InstanceID) {
	for _, id := range ids {
		tx.ChangeInstance(g.UID, id, func(i *autoscaling.Instance) bool {
			stays := outlastsCancel(tx.Reader, g, i, tx.Now())
			if stays {
				i.Canary = false
			}
			return stays
		})
	}
	still := slices.DeleteFunc(slices.Collect(named(tx.Reader, g.UID, ids)), func(i *autoscaling.Instance) bool {
		v := disruption.Confirm(tx, i, disruption.Rollback)
		enteredService := i.Served && !i.Canary && i.WithdrawTime() == 0 && !isSurplusSuccessor(tx.Reader, g, v)
		stays := enteredService && !isTakenBack(g, v)
		return stays || !assess.IsStaying(i)
	})
	why := note.RefreshTakesBack(g.Refresh.ID, string(g.Refresh.State))
	lifecycle.RemoveForRefresh(tx, g, still, why, why)
}

func describeWave(f *autoscaling.RefreshStatus) note.Note {
	if f.State == autoscaling.RefreshCanary {
		return note.RefreshWaitsForCanary()
	}
	return note.RefreshWaitsForWave()
}

// awaitedLaunch returns the launch that the refresh waits for, or nil. Workers that come and go are launched all the time,
// and must not hide what keeps the old instances.
func (d *refreshDecision) awaitedLaunch() *autoscaling.Instance {
	isWaveDue := d.steady && d.remaining > 0 && d.f.State != autoscaling.RefreshCanary
	areAllProtected := int(d.remaining) == len(d.protected)
	isHeldByTasks := areAllProtected || d.obstacle.Is(assess.ByRemovals)
	if isWaveDue && isHeldByTasks {
		return nil
	}
	return d.launching
}

// describeBlock returns why no wave starts now.
func (d *refreshDecision) describeBlock() note.Note {
	g, f := d.g, d.f
	switch i := d.awaitedLaunch(); {
	case i != nil && d.now < i.CreateTime.Add(slowLaunch):
		d.wakeAt(i.CreateTime.Add(slowLaunch))
		return describeWave(f)
	case i != nil && i.StatusReason.SameCode(note.LaunchWaits("")):
		return note.RefreshWaitsForLaunch(i.ID, i.State, i.Step, i.StatusReason)
	case i != nil:
		return note.RefreshWaitsForLaunch(i.ID, i.State, i.Step, i.HealthMessage())
	case d.obstacle.Is(assess.ByImage):
		return d.obstacle.Why
	case d.now < d.warmTime:
		return note.RefreshWarmsUp(f.Warmup)
	case d.awaitsPreDeploy():
		return admission.DescribePreDeployWait(d.r, g)
	case awaitsSingleUseCanary(g):
		return note.CanaryAwaitsLaunch(d.obstacle.Note())
	case g.Exclusive && d.r.Counts(g.UID).Counted == 0 && admission.BarrierOf(d.r, g) != nil:
		return admission.BarrierOf(d.r, g).Why
	case !d.steady && assess.HasCondition(g, autoscaling.ConditionWaitingForRemoval):
		return note.RefreshWaitsForRoom(replace.RemovalsInBound(d.r, g).Why)
	case !d.steady && f.Advances() && !f.Promoted && f.Owed == 0:
		return note.RefreshWaitsForSource(f.Source.String(), g.LastLaunchError)
	case !d.steady, d.remaining == 0: // with nothing to replace, maintenance is not in the way
		return note.RefreshWaitsForDesired(g.LastLaunchError)
	case len(d.victims) == 0 && len(d.protected) > 0 && !d.obstacle.Is(assess.ByRemovals):
		return note.RefreshWaitsForProtection(d.protected[0].ID, d.decide(d.protected[0], disruption.Deploy).Job(d.r))
	}
	if d.obstacle.Is(^(assess.BySurge | assess.ByWeight | assess.ByReplacement)) {
		return note.RefreshWaitsForRoom(d.obstacle.Why)
	}
	least, most := g.HealthyPercents()
	return note.RefreshWaitsForRoom(note.RefreshLacksSurge(least, most))
}
