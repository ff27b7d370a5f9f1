package aws

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var groupProcesses = dialects.Enum[pb.Group_Process]{
	"Launch": pb.Group_LAUNCH, "Terminate": pb.Group_TERMINATE, "HealthCheck": pb.Group_HEALTH_CHECK,
	"ReplaceUnhealthy": pb.Group_REPLACE_UNHEALTHY, "AlarmNotification": pb.Group_ALARM, "ScheduledActions": pb.Group_SCHEDULED,
	"AddToLoadBalancer": pb.Group_LOAD_BALANCER, "AZRebalance": pb.Group_ZONE_REBALANCE, "InstanceRefresh": pb.Group_REFRESH,
}

type groupProcess struct{ ProcessName, SuspensionReason string }

func groupProcessesOf(g *pb.Group) []groupProcess {
	return dialects.Map(groupProcesses.Words(g.GetSuspendedProcesses()), func(name string) groupProcess {
		return groupProcess{name, "User suspended"}
	})
}

type groupProcessesRequest struct {
	groupRequest
	ScalingProcesses []string
}

// change makes a native call for the processes of the request, or for all if it names none.
func (in groupProcessesRequest) change(ctx context.Context, c *call, do func(string, []pb.Group_Process) (*pb.Group, error)) (none, error) {
	if len(in.ScalingProcesses) == 0 {
		in.ScalingProcesses = slices.Sorted(maps.Keys(groupProcesses))
	}
	processes, err := groupProcesses.ParseAll("ScalingProcesses", groupUnique(in.ScalingProcesses))
	if err != nil {
		return none{}, err
	}
	return groupCall(ctx, c, in.groupRequest, func(name string) (*pb.Group, error) { return do(name, processes) })
}

func suspendProcesses(ctx context.Context, c *call, in groupProcessesRequest) (none, error) {
	return in.change(ctx, c, func(name string, processes []pb.Group_Process) (*pb.Group, error) {
		return c.Groups.SuspendProcesses(ctx, &pb.SuspendProcessesRequest{Name: name, Processes: processes})
	})
}

func resumeProcesses(ctx context.Context, c *call, in groupProcessesRequest) (none, error) {
	return in.change(ctx, c, func(name string, processes []pb.Group_Process) (*pb.Group, error) {
		return c.Groups.ResumeProcesses(ctx, &pb.ResumeProcessesRequest{Name: name, Processes: processes})
	})
}

const groupMetricGranularity = "1Minute"

// groupMetricNames are the metrics that a request without names enables.
var groupMetricNames = strings.Fields(`GroupMinSize GroupMaxSize GroupDesiredCapacity
	GroupInServiceInstances GroupPendingInstances GroupStandbyInstances GroupTerminatingInstances GroupTotalInstances
	GroupInServiceCapacity GroupPendingCapacity GroupStandbyCapacity GroupTerminatingCapacity GroupTotalCapacity
	WarmPoolDesiredCapacity WarmPoolWarmedCapacity WarmPoolPendingCapacity WarmPoolTerminatingCapacity WarmPoolTotalCapacity
	GroupAndWarmPoolDesiredCapacity GroupAndWarmPoolTotalCapacity`)

type (
	groupMetric      struct{ Metric, Granularity string }
	groupMetricsKept struct {
		EnabledMetrics []string `as:"kept"`
	}
	groupMetricsRequest struct {
		groupRequest
		Metrics []string `as:"kept"`
	}
)

func groupMetricsOf(c *call, g *pb.Group) []groupMetric {
	var kept groupMetricsKept
	c.Recall(g, &kept)
	return dialects.Map(kept.EnabledMetrics, func(name string) groupMetric { return groupMetric{name, groupMetricGranularity} })
}

func (in groupMetricsRequest) change(ctx context.Context, c *call, change func(enabled []string) []string) (none, error) {
	for _, name := range in.Metrics {
		if !strings.HasPrefix(name, "Group") && !strings.HasPrefix(name, "WarmPool") {
			return none{}, dialects.Refuse("Metrics", "must be metrics of groups, such as GroupMinSize, not %.100q", name)
		}
	}
	return groupEdit(ctx, c, in.groupRequest, func(g *pb.Group) error {
		var kept groupMetricsKept
		c.Recall(g, &kept)
		c.Remember(g, groupMetricsKept{groupUnique(change(kept.EnabledMetrics))})
		return nil
	})
}

func enableGroupMetrics(ctx context.Context, c *call, in struct {
	groupMetricsRequest
	Granularity string `as:"required,kept"`
}) (none, error) {
	if in.Granularity != groupMetricGranularity {
		return none{}, dialects.Refuse("Granularity", "must be %s", groupMetricGranularity)
	}
	if len(in.Metrics) == 0 {
		in.Metrics = groupMetricNames
	}
	return in.change(ctx, c, func(enabled []string) []string { return append(enabled, in.Metrics...) })
}

func disableGroupMetrics(ctx context.Context, c *call, in groupMetricsRequest) (none, error) {
	return in.change(ctx, c, func(enabled []string) []string {
		return slices.DeleteFunc(enabled, func(name string) bool { return len(in.Metrics) == 0 || slices.Contains(in.Metrics, name) })
	})
}
