package plan

import (
	"strconv"
	"time"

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
	var traffic upkeep.Traffic
	if l.g.Refresh.Advances() && outside.Traffic != nil {
		traffic = outside.refreshTraffic(l.g, l.refresh.WarmFor())
	}
	l.refresh.Images = outside.Images
	l.refresh.Responses = outside.Responses
	l.refresh.Counters = outside.Counters
	l.refresh.Outcomes = outside.Outcomes
	l.refresh.AskForTasks = outside.AskForTasks
	l.refresh.IsTCP = outside.IsTCP
	l.refresh.Answers = l.answers
	step, wake := l.refresh.Due(traffic)
	l.wakeAt(wake)
	return step
}

// refreshTraffic returns the traffic by which the group's refresh is judged. Totals count only if the new instances
// alone had errors: the cohorts' shares change over time, so a common outage weighs differently in their totals.
func (o Outside) refreshTraffic(g *autoscaling.Group, warmFor time.Duration) upkeep.Traffic {
	newer, older := Cohorts(g)
	traffic := o.Traffic(newer, older, warmFor)
	if o.Totals != nil {
		totals := upkeep.Traffic{RefreshTraffic: autoscaling.RefreshTraffic{New: o.Totals(newer), Old: o.Totals(older)}}
		oldOnesWorked := totals.Old.Requests > 0 && totals.Old.Errors == 0
		hasEarlierErrors := totals.New.Errors > traffic.New.Errors
		if oldOnesWorked && hasEarlierErrors && totals.FailsMore(g.RolloutOrDefault()) {
			return totals
		}
	}
	return traffic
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
