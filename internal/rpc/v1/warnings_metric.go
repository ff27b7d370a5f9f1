package v1

import (
	"context"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnOfMetric warns of a rule whose metric or target is unlikely to be what its author means.
func (a *api) warnOfMetric(ctx context.Context, rule *pb.Rule) {
	tracking, name := rule.GetTargetTracking(), childName(rule.GetName())
	metric, target := tracking.GetMetric(), tracking.GetTarget()
	a.warnOfInputs(ctx, "rule", rule)
	if metric.GetSource() != autoscaling.MetricSourceProvider {
		return
	}
	isMemory := metric.GetName() == autoscaling.MetricMemory
	if isMemory {
		rpc.Warn(ctx, fmt.Sprintf("rule %s/%s: most programs keep their memory when instances are added, "+
			"so the group may grow and never shrink; track cpu_utilization or requests_per_target", name.Group, name.ID))
	}
	isPercentage := isMemory || metric.GetName() == autoscaling.MetricCPU
	if isPercentage && target <= 1 {
		rpc.Warn(ctx, fmt.Sprintf("rule %s/%s: %s is a percentage, so the target is %g %%; for %.4g %%, write %.4[5]g",
			name.Group, name.ID, metric.GetName(), target, 100*target))
	}
}

// warnOfInputs warns of each series that a rule or an alarm reads, and that nothing measures.
func (a *api) warnOfInputs(ctx context.Context, kind string, reader childMessage) {
	view, name := a.node.View(), childName(reader.GetName())
	own := view.GroupByID(name.Namespace, name.Group)
	if own == nil {
		return
	}
	warn := func(problem string) { rpc.Warn(ctx, fmt.Sprintf("%s %s/%s: %s", kind, name.Group, name.ID, problem)) }
	for _, input := range convert.InputsOf(reader) {
		g := assess.InputGroup(view.Reader, own, input)
		switch {
		case input.Group != "" && rpc.CallOf(ctx).CheckSeesGroup(input.Group) != nil:
		case g == nil:
			warn(fmt.Sprintf("input %s has no data until group %s exists", input.ID, input.Group))
		case input.Source == autoscaling.MetricSourceProvider && a.operations.LacksMetric(a.cloudOf(g), input.Name):
			warnOfNoUsage(ctx, g, input.Name)
		case input.Source == autoscaling.MetricSourceBalancer && len(g.Balancers) == 0 && g == own:
			warn(input.Name + " has no data until the group has a balancer")
		case input.Source == autoscaling.MetricSourceBalancer && len(g.Balancers) == 0:
			warn(input.Name + " has no data until group " + g.ID + " has a balancer")
		case input.Statistic == autoscaling.StatisticSum && input.IsPolled():
			warn(fmt.Sprintf("SUM counts the value of the metric source %q once for each poll; "+
				"use AVERAGE or MAXIMUM, or sum in the query", input.Source))
		}
	}
}

// describeReaders returns a warning for the deletion of a group that a formula of another group reads, or "".
func describeReaders(r fsm.Reader, name control.GroupName) string {
	g, err := control.FindGroup(r, name)
	if err != nil {
		return ""
	}
	for reader, reading := range assess.ReadersOf(r, g) {
		return fmt.Sprintf("group %s is an input of %s of group %s, which has no data until the group exists again",
			g.ID, reading.Reader(), reader.ID)
	}
	return ""
}
