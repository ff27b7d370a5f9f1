package plan

import (
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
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
