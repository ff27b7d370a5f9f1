package ess

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type group struct {
	ScalingGroupId, ScalingGroupName, ActiveScalingConfigurationId, LifecycleState, RegionId, ResourceGroupId string
	GroupType, ScalingPolicy, MultiAZPolicy, HealthCheckType, VSwitchId                                       string
	CreationTime, ModificationTime                                                                            time.Time
	MinSize, MaxSize, DesiredCapacity, DefaultCooldown                                                        *int32
	EnableDesiredCapacity, GroupDeletionProtection                                                            bool

	TotalCapacity, TotalInstanceCount, ActiveCapacity, ProtectedCapacity, StandbyCapacity int32
	PendingCapacity, PendingWaitCapacity, RemovingCapacity, RemovingWaitCapacity          int32

	MaxInstanceLifetime int64          `as:"omitempty"`
	HealthCheckTypes    []string       `item:"HealthCheckType"`
	RemovalPolicies     []string       `item:"RemovalPolicy"`
	VSwitchIds          []string       `item:"VSwitchId"`
	SuspendedProcesses  []string       `item:"SuspendedProcess"`
	DBInstanceIds       []string       `item:"DBInstanceId"`
	LoadBalancerIds     []string       `item:"LoadBalancerId"`
	LoadBalancerConfigs []loadBalancer `item:"LoadBalancerConfig"`
	VServerGroups       []vServerGroup `item:"VServerGroup"`
	Tags                []groupTag     `item:"Tag"`
}

type groupTag struct {
	TagKey, TagValue string `as:"always"`
	Propagate        bool
}

type groupList struct {
	paged
	ScalingGroups []group `item:"ScalingGroup"`
}

func describeGroups(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupName, GroupType, ResourceGroupId string
	ScalingGroupNames                            []string
	ScalingGroupIds                              []string `in:"ScalingGroupId"`
	Tags                                         []tag    `in:"Tag"`
},
) (out groupList, err error) {
	q := dialects.Query[*pb.Group]{Parent: c.Namespace()}
	if in.ScalingGroupName+in.GroupType+in.ResourceGroupId != "" || len(in.ScalingGroupNames)+len(in.Tags) > 0 {
		q.Keep = func(g *pb.Group) bool {
			var kept struct{ ResourceGroupId string }
			c.Recall(g, &kept)
			lacks := func(t tag) bool { value, has := g.Labels[t.Key]; return !has || !dialects.Passes(value, t.Value) }
			return dialects.Passes(c.NameOf(g), in.ScalingGroupName) && dialects.Passes(c.NameOf(g), in.ScalingGroupNames...) &&
				dialects.Passes("ECS", in.GroupType) && dialects.Passes(kept.ResourceGroupId, in.ResourceGroupId) &&
				!slices.ContainsFunc(in.Tags, lacks)
		}
	}
	rows, page, err := describe(ctx, c, groups, in.paging, in.ScalingGroupIds, q)
	out = groupList{page, dialects.Map(rows, func(g *pb.Group) group { return groupOf(c, g) })}
	for i := 0; i < len(rows) && err == nil; i++ {
		err = out.ScalingGroups[i].count(ctx, c, rows[i])
	}
	return out, err
}

func groupOf(c *call, g *pb.Group) group {
	out := group{
		ScalingGroupId: idOf(g.Name), ScalingGroupName: c.NameOf(g), LifecycleState: groupStates.Word(g.State), RegionId: c.Region,
		GroupType: "ECS", ScalingPolicy: "release", MultiAZPolicy: zonePolicies.Word(cmp.Or(g.ZonePolicy, pb.Group_BALANCED)),
		CreationTime: dialects.Time(g.CreateTime), ModificationTime: dialects.Time(g.UpdateTime),
		MinSize: new(g.GetMinSize()), MaxSize: g.MaxSize, DefaultCooldown: dialects.Seconds(g.DefaultCooldown),
		MaxInstanceLifetime: g.MaxInstanceLifetime.GetSeconds(), EnableDesiredCapacity: g.DesiredMode != pb.Group_FOLLOWS,
		GroupDeletionProtection: g.DeletionProtection == pb.Group_DeletionProtection_ALL,
		RemovalPolicies:         removalPolicies.Words(g.TerminationPolicies), SuspendedProcesses: processes.Words(g.SuspendedProcesses),
		HealthCheckType: "ECS", HealthCheckTypes: []string{"ECS"},
	}
	c.Recall(g, &out)
	if out.EnableDesiredCapacity {
		out.DesiredCapacity = new(g.GetDesiredCapacity())
	}
	if id := activeConfiguration(g); id != "" {
		out.ActiveScalingConfigurationId = configurations.prefix + id
	}
	if len(g.TerminationPolicies) == 0 || g.TerminationPolicies[0] == pb.Group_DEFAULT {
		out.RemovalPolicies = []string{"OldestScalingConfiguration", "OldestInstance"}
	}
	if slices.Contains(g.HealthCheck.GetTypes(), pb.HealthCheck_BALANCER) {
		out.HealthCheckType, out.HealthCheckTypes = "LOAD_BALANCER", []string{"ECS", "LOAD_BALANCER"}
	}
	if zones := dialects.Map(g.Zones, (*pb.Group_Zone).GetZone); !slices.Equal(zones, zonesOf(c, out.VSwitchIds)) {
		out.VSwitchIds = dialects.Spelled(out.VSwitchIds, zones, c.Zone, func(zone string) string { return zone })
	}
	out.VSwitchId = cmp.Or(out.VSwitchIds...)
	for _, key := range slices.Sorted(maps.Keys(g.Labels)) {
		out.Tags = append(out.Tags, groupTag{key, g.Labels[key], slices.Contains(g.PropagatedLabels, key)})
	}
	out.setAttachments(c, g)
	return out
}

// count sets the capacities. The native counts neither have protected instances nor tell the two waits apart.
func (out *group) count(ctx context.Context, c *call, g *pb.Group) error {
	n, states := g.Counts, map[string]int32{}
	if n.GetInService()+n.GetWaiting() > 0 {
		rows, err := dialects.All[*pb.Instance](ctx, c, g.Name, "protected = true OR state = PENDING_WAIT")
		if dialects.Unless(err, autoscaling.NotFound) != nil {
			return err
		}
		for _, i := range rows {
			states[lifecycleState(i)]++
		}
	}
	// The list is newer than the counts.
	out.ProtectedCapacity, out.PendingWaitCapacity = min(states["Protected"], n.GetInService()), min(states["Pending:Wait"], n.GetWaiting())
	out.ActiveCapacity, out.RemovingWaitCapacity = n.GetInService()-out.ProtectedCapacity, n.GetWaiting()-out.PendingWaitCapacity
	out.PendingCapacity, out.RemovingCapacity, out.StandbyCapacity = n.GetPending(), n.GetTerminating(), n.GetStandby()
	out.TotalCapacity = n.GetPending() + n.GetWaiting() + n.GetInService() + n.GetStandby() + n.GetTerminating()
	out.TotalInstanceCount = out.TotalCapacity
	return nil
}
