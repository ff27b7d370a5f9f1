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

type ec2Instance struct {
	InstanceId, InstanceType, PrivateIpAddress string
	InstanceState                              ec2State
	LaunchTime                                 time.Time
	Placement                                  ec2Placement
	TagSet                                     []ec2Tag
}

type ec2Reservation struct {
	ReservationId, OwnerId string
	InstancesSet           []ec2Instance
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
		s, tags := g.summarize(c, all, i), map[string]string{"aws:autoscaling:groupName": g.name}
		maps.Copy(tags, i.GetLabels())
		out := ec2Instance{
			InstanceId: s.InstanceId, InstanceType: s.InstanceType, InstanceState: cmp.Or(ec2States[i.GetState()], ec2State{16, "running"}),
			LaunchTime: dialects.Time(i.GetCreateTime()), Placement: ec2Placement{AvailabilityZone: s.AvailabilityZone}, TagSet: ec2TagsOf(tags),
		}
		if len(i.GetAddresses()) > 0 {
			out.PrivateIpAddress = i.GetAddresses()[0]
		}
		return out
	}, err
}

// ec2DescribeInstances lists the instances of groups. A terminated one is found by its id, which waiters need.
func ec2DescribeInstances(ctx context.Context, c *call, in ec2InstanceQuery) (ec2InstancePage, error) {
	matches, err := ec2Fields[ec2Instance]{
		"instance-id":         func(i ec2Instance) string { return i.InstanceId },
		"instance-type":       func(i ec2Instance) string { return i.InstanceType },
		"instance-state-name": func(i ec2Instance) string { return i.InstanceState.Name },
		"private-ip-address":  func(i ec2Instance) string { return i.PrivateIpAddress },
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
		return ec2Reservation{"r-" + strings.TrimPrefix(out.InstanceId, "i-"), dialects.Account, []ec2Instance{out}}
	}), page.Next}, err
}
