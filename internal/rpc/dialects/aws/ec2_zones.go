package aws

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type ec2Zone struct {
	ZoneName, ZoneId, ZoneState, ZoneType, OptInStatus, RegionName, GroupName, NetworkBorderGroup string
	MessageSet                                                                                    []string
}

// ec2ZoneNames returns the aliases that begin with the region; else the zones that groups name; else the default zone,
// which stands for all.
func ec2ZoneNames(ctx context.Context, c *call) (names []string, _ error) {
	for alias := range c.Aliases {
		if strings.HasPrefix(alias, c.Region) {
			names = append(names, alias)
		}
	}
	if len(names) > 0 {
		return names, nil
	}
	groups, err := dialects.All[*pb.Group](ctx, c, c.Namespace(), "")
	for _, g := range groups {
		names = append(names, groupSpellingOf(c, g).AvailabilityZones...)
	}
	if names = slices.DeleteFunc(names, func(name string) bool { return name == autoscaling.DefaultZone }); len(names) == 0 {
		names = []string{autoscaling.DefaultZone}
	}
	return names, err
}

func ec2DescribeZones(ctx context.Context, c *call, in struct {
	Filters              []ec2Filter `in:"Filter"`
	ZoneNames            []string    `in:"ZoneName"`
	ZoneIds              []string    `in:"ZoneId"`
	AllAvailabilityZones bool        // none is hidden
}) (out struct{ AvailabilityZoneInfo []ec2Zone }, _ error) {
	matches, err := ec2Fields[ec2Zone]{
		"zone-name":     func(z ec2Zone) string { return z.ZoneName },
		"zone-type":     func(z ec2Zone) string { return z.ZoneType },
		"state":         func(z ec2Zone) string { return z.ZoneState },
		"opt-in-status": func(z ec2Zone) string { return z.OptInStatus },
		"region-name":   func(z ec2Zone) string { return z.RegionName },
	}.matcher(in.Filters, nil)
	if err != nil {
		return out, err
	}
	names, err := ec2ZoneNames(ctx, c)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		z := ec2Zone{
			ZoneName: name, ZoneId: c.Zone(name), ZoneState: "available", ZoneType: "availability-zone",
			OptInStatus: "opt-in-not-required", RegionName: c.Region, GroupName: c.Region, NetworkBorderGroup: c.Region,
		}
		if matches(z) && selects(in.ZoneNames, name) && selects(in.ZoneIds, z.ZoneId) {
			out.AvailabilityZoneInfo = append(out.AvailabilityZoneInfo, z)
		}
	}
	return out, err
}
