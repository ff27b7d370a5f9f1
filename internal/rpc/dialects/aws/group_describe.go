package aws

import (
	"cmp"
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// groupView is a group with what the descriptions of its instances and activities need.
type groupView struct {
	*pb.Group
	name, arn string
	spelling  groupSpelling
}

func newGroupView(c *call, g *pb.Group) *groupView {
	name := c.NameOf(g)
	return &groupView{
		Group: g, name: name, spelling: groupSpellingOf(c, g),
		arn: arn(c, "autoscaling", "autoScalingGroup:"+g.GetUid()+":autoScalingGroupName/"+name),
	}
}

// groupViews reads each group once, by its full name.
type groupViews map[string]*groupView

// of returns the group of an instance or activity. Of a deleted group only the id is known.
func (views groupViews) of(ctx context.Context, c *call, child string) (*groupView, error) {
	name := dialects.GroupOf(child)
	if views[name] == nil {
		switch g, err := dialects.Get[*pb.Group](ctx, c, name); {
		case err == nil:
			views[name] = newGroupView(c, g)
		case dialects.Is(err, autoscaling.NotFound):
			views[name] = &groupView{name: dialects.LastID(name)}
		default:
			return nil, err
		}
	}
	return views[name], nil
}

type groupDescription struct {
	AutoScalingGroupName, AutoScalingGroupARN string
	groupSettings
	poolNames
	TrafficSources     []trafficSource
	CreatedTime        time.Time
	Status             string
	Instances          []instanceSummary
	SuspendedProcesses []groupProcess
	EnabledMetrics     []groupMetric
	Tags               []groupTag

	WarmPoolConfiguration *warmPoolConfiguration
	WarmPoolSize          int32 `as:"omitempty"`
}

var groupStatuses = map[pb.Group_State]string{pb.Group_PAUSED: "Paused", pb.Group_DELETING: "Delete in progress"}

func (g *groupView) describe(c *call, all configurations, instances []*pb.Instance) groupDescription {
	d := groupDescription{
		AutoScalingGroupName: g.name, AutoScalingGroupARN: g.arn, CreatedTime: dialects.Time(g.GetCreateTime()),
		Status: groupStatuses[g.GetState()], poolNames: poolNamesOf(c, g.Group), Tags: groupTagsOf(c, g.Group),
		SuspendedProcesses: groupProcessesOf(g.Group), EnabledMetrics: groupMetricsOf(c, g.Group),
		groupSettings: groupSettings{
			MinSize: g.MinSize, MaxSize: g.MaxSize, DesiredCapacity: g.DesiredCapacity,
			DefaultCooldown:                  dialects.Seconds(g.GetDefaultCooldown()),
			DefaultInstanceWarmup:            dialects.Seconds(g.GetDefaultWarmup()),
			HealthCheckGracePeriod:           dialects.Seconds(g.GetHealthCheck().GetGracePeriod()),
			MaxInstanceLifetime:              dialects.Seconds(g.GetMaxInstanceLifetime()),
			NewInstancesProtectedFromScaleIn: new(g.GetNewInstancesProtected()),
			groupSpelling:                    g.spelling,
		},
	}
	d.launchSource = all.ofGroup(g.Group)
	d.WarmPoolConfiguration, d.WarmPoolSize = warmPoolOf(c, g.Group), warmSize(g.Group)
	d.VPCZoneIdentifier = cmp.Or(d.VPCZoneIdentifier, new(""))
	d.TrafficSources = d.sources()
	d.CapacityReservationSpecification = cmp.Or(d.CapacityReservationSpecification, &capacityReservation{"default"})
	d.AvailabilityZoneDistribution = cmp.Or(d.AvailabilityZoneDistribution, &zoneDistribution{"balanced-best-effort"})
	if c.Note(g.Group, groupHasMaintenance) != "" {
		d.InstanceMaintenancePolicy = new(maintenanceOf(c, g.Group))
	}
	d.Instances = make([]instanceSummary, 0, len(instances))
	for _, i := range instances {
		if instanceIsShown(i) {
			d.Instances = append(d.Instances, g.summarize(c, all, i))
		}
	}
	return d
}

func describeGroups(ctx context.Context, c *call, in struct {
	AutoScalingGroupNames []string
	IncludeInstances      *bool
	Filters               []groupFilter
	groupPaging
}) (out struct {
	AutoScalingGroups []groupDescription
	NextToken         string
}, _ error) {
	size, errSize := in.size(defaultRecords)
	matches, errFilters := groupMatcher(in.Filters)
	if err := cmp.Or(errSize, errFilters); err != nil {
		return out, err
	}
	page, err := listKnown(ctx, c, dialects.Query[*pb.Group]{Parent: c.Namespace(), Size: size, Token: in.NextToken, Keep: matches},
		"AutoScalingGroupNames", in.AutoScalingGroupNames, findGroup)
	groups, next := page.Rows, page.Next
	if err != nil || len(groups) == 0 {
		return out, err
	}
	var instances map[string][]*pb.Instance
	if in.IncludeInstances == nil || *in.IncludeInstances {
		areAll := len(in.AutoScalingGroupNames)+len(in.Filters) == 0 && in.NextToken == "" && next == ""
		if instances, err = groupInstances(ctx, c, groups, areAll); err != nil {
			return out, err
		}
	}
	all, err := configurationsOf(ctx, c)
	if err != nil {
		return out, err
	}
	out.NextToken = next
	out.AutoScalingGroups = dialects.Map(groups, func(g *pb.Group) groupDescription {
		return newGroupView(c, g).describe(c, all, instances[g.GetName()])
	})
	return out, nil
}

// groupInstances returns the instances of groups by the groups' full names. It reads one list if the groups are all of the
// namespace, and otherwise one for each group that has instances.
func groupInstances(ctx context.Context, c *call, groups []*pb.Group, areAll bool) (map[string][]*pb.Instance, error) {
	var parents []string
	total := 0
	for _, g := range groups {
		if n := int(g.GetCounts().GetTotal()); n > 0 {
			parents, total = append(parents, g.GetName()), total+n
		}
	}
	if total > dialects.MaxRows {
		return nil, dialects.Errorf(autoscaling.LimitExceeded, "the groups have more than %d instances; ask for fewer", dialects.MaxRows)
	}
	if areAll && len(parents) > 1 {
		parents = []string{c.Group("-")}
	}
	byGroup := map[string][]*pb.Instance{}
	for _, parent := range parents {
		instances, err := dialects.All[*pb.Instance](ctx, c, parent, "")
		if err := dialects.Unless(err, autoscaling.NotFound); err != nil { // the group may have been deleted meanwhile
			return nil, err
		}
		for _, i := range instances {
			group := dialects.GroupOf(i.GetName())
			byGroup[group] = append(byGroup[group], i)
		}
	}
	return byGroup, nil
}
