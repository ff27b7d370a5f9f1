package aws

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// poolNames are the pools of a group, as classic load balancers and as target groups. Both kinds stand for the same pools.
type poolNames struct {
	LoadBalancerNames []string `as:"spelling"`
	TargetGroupARNs   []string `as:"spelling"`
}

type poolKey struct{ provider, pool string }

func poolOfBalancer(b *pb.Group_Balancer) poolKey { return poolKey{b.GetProvider(), b.GetPool()} }

func poolOfName(c *call, name string) (p poolKey) {
	p.provider, p.pool = c.Pool(name)
	return p
}

// poolOfARN returns the pool of arn:…:targetgroup/NAME/ID, and the zero value for another text.
func poolOfARN(c *call, arn string) poolKey {
	if name := targetGroupName(arn); name != "" {
		return poolOfName(c, name)
	}
	return poolKey{}
}

func targetGroupName(arn string) string {
	_, rest, _ := strings.Cut(arn, ":targetgroup/")
	if end := strings.LastIndexByte(rest, '/'); end > 0 && strings.HasPrefix(arn, "arn:") {
		return rest[:end]
	}
	return ""
}

func poolCheckARNs(c *call, member string, arns ...string) error {
	for _, a := range arns {
		if poolOfARN(c, a) == (poolKey{}) {
			return dialects.Refuse(member, "must have the form arn:aws:elasticloadbalancing:REGION:ACCOUNT:targetgroup/POOL/ID, not %.200q", a)
		}
	}
	return nil
}

func (p poolNames) pools(c *call) []poolKey {
	return append(dialects.Map(p.LoadBalancerNames, func(name string) poolKey { return poolOfName(c, name) }),
		dialects.Map(p.TargetGroupARNs, func(arn string) poolKey { return poolOfARN(c, arn) })...)
}

// poolsSent returns the names that were sent for pools that the group still has.
func poolsSent(c *call, g *pb.Group) (p poolNames) {
	c.Recall(g, &p)
	has := dialects.Map(g.GetBalancers(), poolOfBalancer)
	return poolNames{
		slices.DeleteFunc(p.LoadBalancerNames, func(name string) bool { return !slices.Contains(has, poolOfName(c, name)) }),
		slices.DeleteFunc(p.TargetGroupARNs, func(arn string) bool { return !slices.Contains(has, poolOfARN(c, arn)) }),
	}
}

// poolNamesOf returns the pools of a group. One that was not sent is a target group.
func poolNamesOf(c *call, g *pb.Group) poolNames {
	p := poolsSent(c, g)
	sent := p.pools(c)
	for _, key := range groupUnique(dialects.Map(g.GetBalancers(), poolOfBalancer)) {
		if !slices.Contains(sent, key) {
			resource := "targetgroup/" + c.PoolID(key.provider, key.pool) + "/0000000000000000"
			p.TargetGroupARNs = append(p.TargetGroupARNs, arn(c, "elasticloadbalancing", resource))
		}
	}
	return p
}

func (p poolNames) attachTo(c *call, g *pb.Group) error {
	sent := poolsSent(c, g)
	c.Remember(g, poolNames{
		groupUnique(append(sent.LoadBalancerNames, p.LoadBalancerNames...)), groupUnique(append(sent.TargetGroupARNs, p.TargetGroupARNs...)),
	})
	has := dialects.Map(g.GetBalancers(), poolOfBalancer)
	for _, key := range groupUnique(p.pools(c)) {
		if !slices.Contains(has, key) {
			g.Balancers = append(g.Balancers, &pb.Group_Balancer{Provider: key.provider, Pool: key.pool})
		}
	}
	return poolCheckARNs(c, "TargetGroupARNs", p.TargetGroupARNs...)
}

// detachFrom removes the pools, except those that are still attached under another name.
func (p poolNames) detachFrom(c *call, g *pb.Group) error {
	without := func(names, gone []string) []string {
		return groupUnique(slices.DeleteFunc(names, func(name string) bool { return slices.Contains(gone, name) }))
	}
	sent := poolsSent(c, g)
	rest := poolNames{without(sent.LoadBalancerNames, p.LoadBalancerNames), without(sent.TargetGroupARNs, p.TargetGroupARNs)}
	c.Remember(g, rest)
	gone, staying := p.pools(c), rest.pools(c)
	g.Balancers = slices.DeleteFunc(g.Balancers, func(b *pb.Group_Balancer) bool {
		return slices.Contains(gone, poolOfBalancer(b)) && !slices.Contains(staying, poolOfBalancer(b))
	})
	return poolCheckARNs(c, "TargetGroupARNs", p.TargetGroupARNs...)
}

type (
	poolNamesRequest struct {
		groupRequest
		LoadBalancerNames []string `as:"required"`
	}
	poolARNsRequest struct {
		groupRequest
		TargetGroupARNs []string `as:"required"`
	}
	poolListRequest struct {
		groupRequest
		groupPaging
	}
	// poolState has one of the two names.
	poolState struct{ LoadBalancerName, LoadBalancerTargetGroupARN, State string }
)

func poolEdit(ctx context.Context, c *call, in groupRequest, change func(*call, *pb.Group) error) (emptyResult, error) {
	_, err := groupEdit(ctx, c, in, func(g *pb.Group) error { return change(c, g) })
	return emptyResult{}, err
}

func attachLoadBalancers(ctx context.Context, c *call, in poolNamesRequest) (emptyResult, error) {
	return poolEdit(ctx, c, in.groupRequest, poolNames{LoadBalancerNames: in.LoadBalancerNames}.attachTo)
}

func detachLoadBalancers(ctx context.Context, c *call, in poolNamesRequest) (emptyResult, error) {
	return poolEdit(ctx, c, in.groupRequest, poolNames{LoadBalancerNames: in.LoadBalancerNames}.detachFrom)
}

func attachTargetGroups(ctx context.Context, c *call, in poolARNsRequest) (emptyResult, error) {
	return poolEdit(ctx, c, in.groupRequest, poolNames{TargetGroupARNs: in.TargetGroupARNs}.attachTo)
}

func detachTargetGroups(ctx context.Context, c *call, in poolARNsRequest) (emptyResult, error) {
	return poolEdit(ctx, c, in.groupRequest, poolNames{TargetGroupARNs: in.TargetGroupARNs}.detachFrom)
}

func describeLoadBalancers(ctx context.Context, c *call, in poolListRequest) (out struct {
	LoadBalancers []poolState
	NextToken     string
}, _ error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err == nil {
		out.LoadBalancers, out.NextToken, err = groupPage(dialects.Map(poolNamesOf(c, g).LoadBalancerNames, func(name string) poolState {
			return poolState{LoadBalancerName: name, State: "InService"}
		}), in.groupPaging, groupMaxRecords)
	}
	return out, err
}

func describeTargetGroups(ctx context.Context, c *call, in poolListRequest) (out struct {
	LoadBalancerTargetGroups []poolState
	NextToken                string
}, _ error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err == nil {
		out.LoadBalancerTargetGroups, out.NextToken, err = groupPage(dialects.Map(poolNamesOf(c, g).TargetGroupARNs, func(arn string) poolState {
			return poolState{LoadBalancerTargetGroupARN: arn, State: "InService"}
		}), in.groupPaging, groupMaxRecords)
	}
	return out, err
}
