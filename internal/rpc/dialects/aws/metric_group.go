package aws

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// In CloudWatch, a load balancer's metric belongs to a target group, which AS calls a pool, and its dimensions (labels) say to
// which. In AS every metric belongs to a scaling group, and covers all pools of that group. This file finds that scaling group.

// metricGroup returns the scaling group of the metrics, or "" if nothing names one. That is group, which an alarm's actions or a
// policy have named, else the first that a dimension names, else the only one attached to the dimension TargetGroup. A target
// group that only other scaling groups use is refused, since AS would measure other traffic than the client has asked for.
// RequestCountPerTarget is exempt from that check once the group is known.
func metricGroup(ctx context.Context, c *call, group string, selectors []metricSelector) (string, error) {
	for _, s := range selectors {
		named, _ := metricSplit(s.Dimensions)
		group = cmp.Or(group, named)
	}
	for _, s := range selectors {
		target := s.targetGroup()
		if target == "" || group != "" && s.MetricName == metricRequestsPerTarget.name {
			continue
		}
		pool := poolOfARN(c, "arn::"+target)
		page, err := dialects.List(ctx, c, dialects.Query[*pb.Group]{Parent: c.Namespace(), Keep: func(g *pb.Group) bool {
			return slices.Contains(dialects.Map(g.GetBalancers(), poolOfBalancer), pool)
		}})
		users := dialects.Map(page.Rows, func(g *pb.Group) string { return c.NameOf(g) })
		switch {
		case err != nil:
			return "", err
		case group == "" && len(users) != 1:
			return "", dialects.Refuse("the dimension TargetGroup", "%.200q belongs to %d groups, and an alarm to one: "+
				"add the dimension %s, or an action", target, len(users), metricGroupDimension)
		case group == "":
			group = users[0]
		case len(users) > 0 && !slices.Contains(users, group):
			return "", dialects.Refuse("the dimension TargetGroup", "%.200q belongs to the group %s, not to %.255s", target, users[0], group)
		}
	}
	return group, nil
}

// targetGroup returns the dimension TargetGroup of a metric that a balancer measures, unless a dimension names its group.
func (s metricSelector) targetGroup() string {
	i := slices.IndexFunc(s.Dimensions, func(d metricDimension) bool { return d.Name == "TargetGroup" })
	if named, _ := metricSplit(s.Dimensions); i < 0 || named != "" || !s.predefined(s.Statistic).isOfPools() {
		return ""
	}
	return s.Dimensions[i].Value
}

// metricKeepPools lists the dimensions that select a load balancer as without effect: all pools of the group are measured.
func metricKeepPools(c *call, r dialects.Resource, selectors []metricSelector) {
	for _, s := range selectors {
		if _, others := metricSplit(s.Dimensions); s.predefined(s.Statistic).isOfPools() {
			c.Keep(r, "Dimensions.*", strings.TrimPrefix(others, ","))
		}
	}
}
