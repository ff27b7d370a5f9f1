package aws

import (
	"cmp"
	"context"
	"maps"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type ec2State struct {
	Code int32
	Name string
}

// ec2States has the states in which a machine is not "running". Hooks hold a machine that runs.
var ec2States = map[pb.Instance_State]ec2State{
	pb.Instance_PENDING: {0, "pending"}, pb.Instance_TERMINATING: {32, "shutting-down"}, pb.Instance_TERMINATED: {48, "terminated"},
	pb.Instance_TERMINATING_PROCEED: {32, "shutting-down"}, pb.Instance_PARKING: {64, "stopping"}, pb.Instance_WARMED: {80, "stopped"},
}

type ec2InstanceQuery struct {
	ec2Query
	InstanceIds []string `in:"InstanceId"`
}

// ec2Instance has each member that EC2 always sends, if only empty: clients read them without a check.
type ec2Instance struct {
	InstanceId, InstanceType, ImageId, PrivateIpAddress string
	PrivateDnsName, DnsName, Reason                     string `as:"always"`
	InstanceState                                       ec2State
	LaunchTime                                          time.Time
	Placement                                           struct {
		AvailabilityZone, Tenancy, GroupName string `as:"always"`
	}
	Monitoring                    struct{ State string }
	AmiLaunchIndex                int32
	EbsOptimized                  bool
	GroupSet, NetworkInterfaceSet []string
	TagSet                        []ec2Tag
	ec2Platform
}

// ec2Unknown is the type of an instance without a size, and the image of one that was attached.
const ec2Unknown = "unknown"

type ec2Reservation struct {
	ReservationId, OwnerId string
	InstancesSet           []ec2Instance
	GroupSet               []string
}

type ec2InstancePage struct {
	ReservationSet []ec2Reservation
	NextToken      string
}

// ec2Describer returns a function that describes the instances of the namespace.
func ec2Describer(ctx context.Context, c *call) (func(*pb.Instance) ec2Instance, error) {
	groups, err := dialects.All[*pb.Group](ctx, c, c.Namespace(), "")
	if err != nil {
		return nil, err
	}
	views := groupViews{}
	for _, g := range groups {
		views[g.GetName()] = newGroupView(c, g)
	}
	all, err := configurationsOf(ctx, c)
	return func(i *pb.Instance) ec2Instance {
		name := dialects.GroupOf(i.GetName())
		g := cmp.Or(views[name], &groupView{name: dialects.LastID(name)})
		s, names := g.summarize(c, all, i), all.ofInstance(i)
		out := ec2Instance{
			InstanceId: s.InstanceId, InstanceType: cmp.Or(s.InstanceType, ec2Unknown), ImageId: cmp.Or(names.image, ec2Unknown),
			InstanceState: cmp.Or(ec2States[i.GetState()], ec2State{16, "running"}), LaunchTime: dialects.Time(i.GetCreateTime()),
			PrivateIpAddress: cmp.Or(i.GetAddresses()...), TagSet: g.tagsOf(i, names.tags), ec2Platform: anyPlatform,
		}
		out.Placement.AvailabilityZone, out.Placement.Tenancy, out.Monitoring.State = s.AvailabilityZone, "default", "disabled"
		out.PrivateDnsName = out.PrivateIpAddress // AS has no DNS, and inventories connect to this name
		if i.GetSharedAddress() {
			out.PrivateDnsName = out.InstanceId // they would take a host's instances for one
		}
		return out
	}, err
}

// tagsOf returns the tags of an instance. Those that its group propagates win over those of its template.
func (g *groupView) tagsOf(i *pb.Instance, ofTemplate []ec2Tag) []ec2Tag {
	tags := map[string]string{}
	for _, t := range ofTemplate {
		tags[t.Key] = t.Value
	}
	for _, key := range g.GetPropagatedLabels() {
		if value, ok := g.GetLabels()[key]; ok {
			tags[key] = value
		}
	}
	tags["aws:autoscaling:groupName"] = g.name
	maps.Copy(tags, i.GetLabels())
	return ec2TagsOf(tags)
}

// ec2DescribeInstances lists the instances of groups. A terminated one is found by its id, which waiters need.
func ec2DescribeInstances(ctx context.Context, c *call, in ec2InstanceQuery) (ec2InstancePage, error) {
	matches, err := ec2Fields[ec2Instance]{
		"instance-id":         func(i ec2Instance) string { return i.InstanceId },
		"instance-type":       func(i ec2Instance) string { return i.InstanceType },
		"instance-state-name": func(i ec2Instance) string { return i.InstanceState.Name },
		"private-ip-address":  func(i ec2Instance) string { return i.PrivateIpAddress },
		"private-dns-name":    func(i ec2Instance) string { return i.PrivateDnsName },
		"image-id":            func(i ec2Instance) string { return i.ImageId },
		"availability-zone":   func(i ec2Instance) string { return i.Placement.AvailabilityZone },
	}.matcher(in.Filters, func(i ec2Instance) []ec2Tag { return i.TagSet })
	if err != nil {
		return ec2InstancePage{}, err
	}
	describe, err := ec2Describer(ctx, c)
	if err != nil {
		return ec2InstancePage{}, err
	}
	page, err := listOrFind(ctx, c, dialects.Query[*pb.Instance]{
		Parent: c.Group("-"), Size: in.MaxResults, Token: in.NextToken,
		Keep: func(i *pb.Instance) bool {
			return i.GetState() != pb.Instance_INITIAL && (len(in.Filters) == 0 || matches(describe(i)))
		},
	}, in.InstanceIds, func(id string) (*pb.Instance, error) {
		i, err := dialects.Get[*pb.Instance](ctx, c, dialects.FullName[*pb.Instance](c.Group("-"), id))
		if dialects.Is(err, autoscaling.NotFound) || i.GetState() == pb.Instance_INITIAL || i.GetState() == pb.Instance_DETACHED {
			err = dialects.Errorf(autoscaling.NotFound, "instance %.100q was not found", id).WithCode("InvalidInstanceID.NotFound")
		}
		return i, err
	})
	return ec2InstancePage{dialects.Map(page.Rows, func(i *pb.Instance) ec2Reservation {
		out := describe(i)
		return ec2Reservation{"r-" + strings.TrimPrefix(out.InstanceId, "i-"), dialects.Account, []ec2Instance{out}, nil}
	}), page.Next}, err
}
