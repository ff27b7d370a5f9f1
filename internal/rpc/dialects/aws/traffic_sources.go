package aws

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// trafficSource is a third name for a pool: a classic load balancer or a target group, with its type.
type trafficSource struct {
	Identifier string `as:"required"`
	Type       string
}

const sourceClassic, sourceTargetGroup = "elb", "elbv2"

// add adds the pools of the sources.
func (p *poolNames) add(sources []trafficSource) error {
	for _, s := range sources {
		switch {
		case !slices.Contains([]string{"", sourceClassic, sourceTargetGroup}, s.Type):
			return dialects.Refuse("TrafficSources.Type", "must be %s or %s", sourceClassic, sourceTargetGroup)
		case s.Type == sourceTargetGroup, strings.HasPrefix(s.Identifier, "arn:"):
			p.TargetGroupARNs = append(p.TargetGroupARNs, s.Identifier)
		default:
			p.LoadBalancerNames = append(p.LoadBalancerNames, s.Identifier)
		}
	}
	return nil
}

func (p poolNames) sources() []trafficSource {
	return append(
		dialects.Map(p.LoadBalancerNames, func(name string) trafficSource { return trafficSource{name, sourceClassic} }),
		dialects.Map(p.TargetGroupARNs, func(arn string) trafficSource { return trafficSource{arn, sourceTargetGroup} })...)
}

type trafficSourcesRequest struct {
	groupRequest
	TrafficSources []trafficSource `as:"required"`
}

// editTrafficSources returns the operation that attaches or detaches them.
func editTrafficSources(change func(poolNames, *call, *pb.Group) error) dialects.Operation {
	return dialects.Op(func(ctx context.Context, c *call, in trafficSourcesRequest) (emptyResult, error) {
		var p poolNames
		if err := p.add(in.TrafficSources); err != nil {
			return emptyResult{}, err
		}
		return poolEdit(ctx, c, in.groupRequest, func(c *call, g *pb.Group) error { return change(p, c, g) })
	})
}

type trafficSourceState struct {
	trafficSource
	TrafficSource, State string
}

func describeTrafficSources(ctx context.Context, c *call, in struct {
	poolListRequest
	TrafficSourceType string
}) (out struct {
	TrafficSources []trafficSourceState
	NextToken      string
}, _ error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err != nil {
		return out, err
	}
	var rows []trafficSourceState
	for _, s := range poolNamesOf(c, g).sources() {
		if dialects.Passes(s.Type, in.TrafficSourceType) {
			rows = append(rows, trafficSourceState{s, s.Identifier, "InService"})
		}
	}
	out.TrafficSources, out.NextToken, err = groupPage(rows, in.groupPaging, groupMaxRecords)
	return out, err
}

type targetGroup struct {
	TargetGroupArn, TargetGroupName, TargetType string
	LoadBalancerArns                            []string
}

// listTargetGroups is DescribeTargetGroups. The native API lists no pools, so it finds those that groups use.
func listTargetGroups(ctx context.Context, c *call, in struct {
	TargetGroupArns, Names []string
	PageSize               int32
	Marker                 string
}) (out struct {
	TargetGroups []targetGroup
	NextMarker   string
}, _ error) {
	groups, err := dialects.All[*pb.Group](ctx, c, c.Namespace(), "")
	if err != nil {
		return out, err
	}
	var rows []targetGroup
	found := map[string]bool{}
	for _, g := range groups {
		for _, arn := range poolNamesOf(c, g).TargetGroupARNs {
			if name := targetGroupName(arn); !found[arn] && selects(in.TargetGroupArns, arn) && selects(in.Names, name) {
				found[arn], found[name] = true, true
				rows = append(rows, targetGroup{TargetGroupArn: arn, TargetGroupName: name, TargetType: "instance"})
			}
		}
	}
	for _, wanted := range slices.Concat(in.TargetGroupArns, in.Names) {
		if !found[wanted] {
			err := dialects.Errorf(autoscaling.NotFound, "no group uses the target group %.200q", wanted)
			return out, err.WithCode("TargetGroupNotFound")
		}
	}
	out.TargetGroups, out.NextMarker, err = offsetPage(rows, in.PageSize, in.Marker)
	return out, err
}
