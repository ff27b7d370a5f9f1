package v1

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnOfAlarmWithoutStep warns of each step rule of the alarm that has no step for the values that make the alarm fire.
func (a *api) warnOfAlarmWithoutStep(ctx context.Context, m *pb.AlarmTask) {
	if len(m.GetRules()) == 0 {
		return
	}
	name := childName(m.GetName())
	view := a.node.View()
	g := view.GroupByID(name.Namespace, name.Group)
	var alarm autoscaling.AlarmTask
	if g == nil || convert.AlarmTask(m, name.Namespace, name.Group, &alarm) != nil {
		return
	}
	alarm.ID = name.ID
	for _, id := range alarm.Rules {
		if rule := view.Rule(g.UID, id); rule != nil {
			warnOfNoStep(ctx, g, &alarm, rule)
		}
	}
}

// warnOfUnreachedRule gives the same warning for each alarm that executes the rule.
func (a *api) warnOfUnreachedRule(ctx context.Context, m *pb.Rule) {
	name := childName(m.GetName())
	view := a.node.View()
	g := view.GroupByID(name.Namespace, name.Group)
	var rule autoscaling.Rule
	if g == nil || convert.Rule(m, &rule) != nil {
		return
	}
	rule.ID = name.ID
	for alarm := range view.AlarmTasks(g.UID) {
		visible := rpc.CallOf(ctx).Sees(autoscaling.AlarmTaskResource(g.Namespace, g.ID, alarm.ID))
		if visible && slices.Contains(alarm.Rules, rule.ID) {
			warnOfNoStep(ctx, g, alarm, &rule)
		}
	}
}

func warnOfNoStep(ctx context.Context, g *autoscaling.Group, alarm *autoscaling.AlarmTask, rule *autoscaling.Rule) {
	if rule.Step == nil || len(scaling.StepsOfBreach(alarm.Comparison, rule.Step)) > 0 {
		return
	}
	rpc.Warn(ctx, fmt.Sprintf("alarm %s/%s reaches no step of rule %s, so that rule never acts on it: a step's bounds apply to "+
		"the value minus the threshold, so `lowerBound: 0` is for values above it, and `upperBound: 0` for those below",
		g.ID, alarm.ID, rule.ID))
}
