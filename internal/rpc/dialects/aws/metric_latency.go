package aws

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// CloudWatch's TargetResponseTime is a latency, which AS measures only in pools of its built-in balancer in mode http. A policy
// or an alarm on it would never get data in a group without such a pool. This file detects that, so that it can be refused.

// latencyLack says why a group has no latencies.
const latencyLack = "only the built-in balancer measures TargetResponseTime, and the group has no pool of it in mode http"

// latencyIsMissing reports whether a metric needs latencies of the group that none of its pools measures. It is false if the
// caller's API key may not list the pools.
func latencyIsMissing(ctx context.Context, c *call, g *pb.Group, m *pb.Metric) (bool, error) {
	if !latencyIsRead(m) {
		return false, nil
	}
	used := dialects.Map(g.GetBalancers(), poolOfBalancer)
	measures := func(p *pb.Pool) bool { // RoutesHostnames marks the built-in pools in mode http
		return p.GetRoutesHostnames() && slices.Contains(used, poolKey{p.GetBalancer(), p.GetPool()})
	}
	for request := (&pb.ListPoolsRequest{Parent: c.Namespace()}); ; {
		page, err := c.Configurations.ListPools(ctx, request)
		if err != nil || slices.ContainsFunc(page.GetPools(), measures) {
			return false, dialects.Unless(err, autoscaling.PermissionDenied)
		}
		if page.GetNextPageToken() == "" {
			return true, nil
		}
		request.PageToken = page.GetNextPageToken()
	}
}

// latencyIsRead reports whether a metric or one of its inputs is a latency of its own group.
func latencyIsRead(m *pb.Metric) bool {
	isLatency := func(source, name string) bool {
		return source == autoscaling.MetricSourceBalancer && strings.HasPrefix(name, metricLatency)
	}
	for _, input := range m.GetInputs() {
		if input.GetGroup() == "" && isLatency(input.GetSource(), input.GetName()) {
			return true
		}
	}
	return isLatency(m.GetSource(), m.GetName())
}

// latencyCheckScaling refuses to scale by missing latencies. A group without pools passes: Terraform may attach them later.
func latencyCheckScaling(ctx context.Context, c *call, g *pb.Group, m *pb.Metric) error {
	isMissing, err := latencyIsMissing(ctx, c, g, m)
	if isMissing && len(g.GetBalancers()) > 0 {
		return dialects.Refuse("MetricName", "is not measured: %s", latencyLack)
	}
	return err
}
