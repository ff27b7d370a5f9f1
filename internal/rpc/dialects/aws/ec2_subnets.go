package aws

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file serves EC2's DescribeSubnets. AS has no subnets, and takes a subnet id as another name of a zone: of the zone that
// the setting dialects.aliases maps the id to, or else of the zone whose name is the id. The descriptions are made up from that.

// ec2Subnet has no VPC and no addresses.
type ec2Subnet struct{ SubnetId, SubnetArn, OwnerId, State, AvailabilityZone, AvailabilityZoneId string }

// ec2SubnetOf describes a subnet. Its zone goes by the first alias that begins with the region, if it has one, since
// DescribeAvailabilityZones lists those.
func ec2SubnetOf(c *call, id string) ec2Subnet {
	s := ec2Subnet{
		SubnetId: id, SubnetArn: arn(c, "ec2", "subnet/"+id), OwnerId: dialects.Account, State: "available",
		AvailabilityZone: c.Zone(id), AvailabilityZoneId: c.Zone(id),
	}
	for _, alias := range slices.Sorted(maps.Keys(c.Aliases)) {
		if strings.HasPrefix(alias, c.Region) && c.Zone(alias) == s.AvailabilityZoneId {
			s.AvailabilityZone = alias
			break
		}
	}
	return s
}

// ec2SubnetIDs returns the aliases that are ids of subnets, and the subnets that groups name.
func ec2SubnetIDs(ctx context.Context, c *call) (ids []string, _ error) {
	for alias := range c.Aliases {
		if strings.HasPrefix(alias, "subnet-") {
			ids = append(ids, alias)
		}
	}
	groups, err := dialects.All[*pb.Group](ctx, c, c.Namespace(), "")
	for _, g := range groups {
		ids = append(ids, groupWords(groupSpellingOf(c, g).VPCZoneIdentifier)...)
	}
	return ids, dialects.Unless(err, autoscaling.PermissionDenied)
}

// ec2DescribeSubnets reports every requested id as existing, because a group accepts any subnet id.
func ec2DescribeSubnets(ctx context.Context, c *call, in struct {
	ec2Query
	SubnetIds []string `in:"SubnetId"`
}) (out struct {
	SubnetSet []ec2Subnet
	NextToken string
}, _ error) {
	matches, err := ec2Fields[ec2Subnet]{
		"subnet-id":            func(s ec2Subnet) string { return s.SubnetId },
		"state":                func(s ec2Subnet) string { return s.State },
		"availability-zone":    func(s ec2Subnet) string { return s.AvailabilityZone },
		"availabilityZone":     func(s ec2Subnet) string { return s.AvailabilityZone },
		"availability-zone-id": func(s ec2Subnet) string { return s.AvailabilityZoneId },
	}.matcher(in.Filters, nil)
	if err != nil {
		return out, err
	}
	ids := in.SubnetIds
	switch {
	case len(ids) > groupMaxRecords || slices.Contains(ids, ""):
		return out, dialects.Refuse("SubnetId", "must have at most %d values, and no empty one", groupMaxRecords)
	case len(ids) == 0:
		if ids, err = ec2SubnetIDs(ctx, c); err != nil {
			return out, err
		}
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		if s := ec2SubnetOf(c, id); matches(s) {
			out.SubnetSet = append(out.SubnetSet, s)
		}
	}
	out.SubnetSet, out.NextToken, err = offsetPage(out.SubnetSet, in.MaxResults, in.NextToken)
	return out, err
}
