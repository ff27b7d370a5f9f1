package v1

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// A rollback returns a group's instances to the old version, but leaves its rules and metric sources as they are. That matters
// to a group of workers (one with a busy check or single-use instances) whose load rule sizes it by the length of a queue: if
// the deploy has also pointed the rule at a new queue, the old version's tasks start no worker. The caller of the rollback is
// warned of that.

// applyLead is how long before a refresh starts a change of a rule or metric source still counts as part of that deploy.
const applyLead = time.Minute

// rollbackWarnings returns what the group's rollback does not take back.
func rollbackWarnings(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (warnings []string) {
	if protected := upkeep.DescribeProtected(r, g, now); protected != "" {
		warnings = append(warnings, "a rollback skips protected instances: "+protected.String())
	}
	if g.BusyCheck == nil && !g.SingleUse {
		return warnings
	}
	for rule := range r.Rules(g.UID) {
		if rule.Load != nil && cameWithDeploy(r, g, rule) {
			warnings = append(warnings, fmt.Sprintf("a rollback keeps the recent change of rule %s/%s or its source: "+
				"if the old version reads another queue, its tasks start no worker until you apply the old files", g.ID, rule.ID))
		}
	}
	return warnings
}

// cameWithDeploy reports whether a load rule was created, or it or its metric source edited, with the deploy that is rolled
// back.
func cameWithDeploy(r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule) bool {
	start := g.Refresh.StartTime
	isEdited := func(m *autoscaling.Meta) bool { return m.UpdateTime > max(m.CreateTime, start.Add(-applyLead)) }
	readsEdited := rule.Load.Metric.ReadsAny(func(input autoscaling.MetricInput) bool {
		source := r.MetricSource(g.Namespace, input.Source)
		return source != nil && isEdited(&source.Meta)
	})
	// asctl apply sends rules shortly before the change that starts the refresh. In a young group the first rules are that
	// recent too, so a rule is new only if it was created nearer to the deploy than to the group's creation.
	isNew := rule.CreateTime > start.Add(-min(applyLead, start.Sub(g.CreateTime)/2))
	return isNew || isEdited(&rule.Meta) || readsEdited
}
