package aws

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// groupMaxRecords bounds a page, and the names or ids that a request for one may have.
const groupMaxRecords = 100

// groupPaging are the members that select a page of groups or of what they have.
type groupPaging struct {
	MaxRecords *int32
	NextToken  string
}

func (p groupPaging) size(otherwise int32) (int32, error) {
	dialects.Set(&otherwise, p.MaxRecords)
	if otherwise < 1 || otherwise > groupMaxRecords {
		return 0, dialects.Refuse("MaxRecords", "must be between 1 and %d", groupMaxRecords)
	}
	return otherwise, nil
}

// groupPage returns a page of rows that are no native list. Its token is a position.
func groupPage[T any](rows []T, p groupPaging, defaultSize int32) (page []T, next string, err error) {
	size, err := p.size(defaultSize)
	if err != nil {
		return nil, "", err
	}
	skip, err := strconv.ParseUint(cmp.Or(p.NextToken, "0"), 10, 30)
	if err != nil {
		return nil, "", dialects.Errorf(dialects.WrongPageToken, "NextToken must be one that this operation has returned")
	}
	if end := int(skip) + int(size); end < len(rows) {
		next = strconv.Itoa(end)
	}
	return dialects.Slice(rows, int32(skip), size), next, nil
}

// groupLookup returns what find returns for each name, without what is not found.
func groupLookup[T any](member string, names []string, find func(string) (T, error)) (found []T, _ error) {
	if len(names) > groupMaxRecords {
		return nil, dialects.Refuse(member, "must have at most %d values", groupMaxRecords)
	}
	for _, name := range groupUnique(names) {
		switch row, err := find(name); {
		case err == nil:
			found = append(found, row)
		case !dialects.Is(err, autoscaling.NotFound):
			return nil, err
		}
	}
	return found, nil
}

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
	d.LaunchConfigurationName, d.LaunchTemplate = all.ofGroup(g.Group)
	d.WarmPoolConfiguration, d.WarmPoolSize = warmPoolOf(c, g.Group), warmSize(g.Group)
	d.VPCZoneIdentifier = cmp.Or(d.VPCZoneIdentifier, new(""))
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

type describeGroupsRequest struct {
	AutoScalingGroupNames []string
	IncludeInstances      *bool
	Filters               []groupFilter
	groupPaging
}

// groups returns the page of groups that the request selects.
func (in describeGroupsRequest) groups(ctx context.Context, c *call) (_ []*pb.Group, next string, _ error) {
	const defaultSize = 50
	size, errSize := in.size(defaultSize)
	matches, errFilters := groupMatcher(in.Filters)
	if err := cmp.Or(errSize, errFilters); err != nil {
		return nil, "", err
	}
	if len(in.AutoScalingGroupNames) == 0 {
		page, err := dialects.List(ctx, c, dialects.Query[*pb.Group]{Parent: c.Namespace(), Size: size, Token: in.NextToken, Keep: matches})
		return page.Rows, page.Next, err
	}
	named, err := groupsNamed(ctx, c, "AutoScalingGroupNames", in.AutoScalingGroupNames)
	if err != nil {
		return nil, "", err
	}
	return groupPage(slices.DeleteFunc(named, func(g *pb.Group) bool { return !matches(g) }), in.groupPaging, defaultSize)
}

func groupsNamed(ctx context.Context, c *call, member string, names []string) ([]*pb.Group, error) {
	return groupLookup(member, names, func(name string) (*pb.Group, error) { return findGroup(ctx, c, name) })
}

func describeGroups(ctx context.Context, c *call, in describeGroupsRequest) (out struct {
	AutoScalingGroups []groupDescription
	NextToken         string
}, _ error) {
	groups, next, err := in.groups(ctx, c)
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
