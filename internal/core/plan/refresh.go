package plan

import (
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Cohorts returns the names under which balancers count the new and the old instances of the group's refresh.
func Cohorts(g *autoscaling.Group) (newer, older string) {
	name := refreshName(g)
	return name + providers.NewCohortSuffix, name + "/old"
}

// refreshName identifies the group's refresh in the cluster.
func refreshName(g *autoscaling.Group) string {
	return string(g.UID) + "/" + strconv.Itoa(int(g.Refresh.ID))
}

// refreshStep returns the next step of the group's refresh, or nil.
func (l *look) refreshStep(outside Outside) *upkeep.RefreshStep {
	l.refresh.Images = outside.Images
	step, wake := l.refresh.Due(outside.Seen)
	l.wakeAt(wake)
	return step
}

// decideRefresh adds the decisions of the group's refresh. step may be nil.
func (l *look) decideRefresh(outside Outside, step *upkeep.RefreshStep) {
	if step != nil {
		l.decideUnlessHeld(outside.HoldReplacements && !step.Urgent(), "refresh", func(tx *fsm.Tx) { upkeep.StepRefresh(tx, step) })
	}
	if group := l.g.UID; upkeep.RefreshWakes(l.r, l.g) {
		l.try("refresh", func(tx *fsm.Tx, o control.Operations) error { o.WakeForRefresh(tx, group); return nil })
	}
}

// decideTrial adds the decisions about the stored probe, and about a version on trial.
func (l *look) decideTrial() {
	if change := l.refresh.TrialChange(); change != nil {
		l.decide("trial", func(tx *fsm.Tx) { upkeep.RecordTrial(tx, change) })
	}
	if group := l.g.UID; versions.FirstLaunchOnTrial(l.r, l.g) != nil {
		l.try("trial", func(tx *fsm.Tx, o control.Operations) error {
			o.TryLaunchedVersion(tx, group)
			return nil
		})
	}
}

// PoolEntryOf returns the group's entry by which the instance is behind a pool.
func PoolEntryOf(g *autoscaling.Group, i *autoscaling.Instance, b *autoscaling.BalancerAttachment) autoscaling.BalancerRef {
	return refOf(g.For(i), b)
}
