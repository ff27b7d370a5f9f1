package v1

import (
	"cmp"
	"context"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnOfMetric warns of a rule whose metric or target is unlikely to be what its author means.
func (a *api) warnOfMetric(ctx context.Context, rule *pb.Rule) {
	tracking, name := rule.GetTargetTracking(), childName(rule.GetName())
	metric, target := tracking.GetMetric(), tracking.GetTarget()
	a.warnOfNoBalancer(ctx, "rule", rule.GetName(), cmp.Or(metric, rule.GetLoad().GetMetric()))
	a.warnOfCloudMetric(ctx, rule.GetName(), cmp.Or(metric, rule.GetLoad().GetMetric()))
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

// warnOfNoBalancer warns of a rule or an alarm on a metric that nothing measures for its group.
func (a *api) warnOfNoBalancer(ctx context.Context, kind, resource string, metric *pb.Metric) {
	if metric.GetSource() != autoscaling.MetricSourceBalancer {
		return
	}
	name := childName(resource)
	if g := a.node.View().GroupByID(name.Namespace, name.Group); g != nil && len(g.Balancers) == 0 {
		rpc.Warn(ctx, fmt.Sprintf("%s %s/%s: %s has no data until the group has a balancer",
			kind, name.Group, name.ID, metric.GetName()))
	}
}
