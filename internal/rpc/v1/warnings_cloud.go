package v1

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnOfProvider warns of the group's settings that only clouds heed, or that they cannot serve.
func (a *api) warnOfProvider(ctx context.Context, g *autoscaling.Group) {
	hasNetworks := slices.ContainsFunc(g.Zones, func(z autoscaling.Zone) bool { return z.Network != "" })
	v, _ := assess.NamedVersion(a.node.View().Reader, g) // nil in the dry run of a first apply
	if hasNetworks && v != nil && a.cloudOf(g) == "" {
		rpc.Warn(ctx, "group "+g.ID+": the network of a zone has no effect unless the provider is a cloud")
	}
	if stored := a.node.View().GroupByID(g.Namespace, g.ID); stored != nil {
		a.warnOfStoredUsage(ctx, stored, a.cloudOf(g))
	}
	a.warnOfMixedTypes(ctx, g)
	if v != nil && a.doubts != nil {
		for _, warning := range a.doubts(v.Template.Provider, &g.GroupSpec) {
			rpc.Warn(ctx, "group "+g.ID+": "+warning)
		}
	}
}

// warnOfMixedTypes warns of a host group that may rent hosts of several architectures.
func (a *api) warnOfMixedTypes(ctx context.Context, g *autoscaling.Group) {
	r := a.node.View().Reader
	v, _ := assess.NamedVersion(r, g)
	if g.HostGroup == nil || v == nil {
		return
	}
	if first, other, isMixed := assess.MixedTypes(r, v); isMixed {
		rpc.Warn(ctx, fmt.Sprintf("group %s: type %s is %s, but %s is %s: build your images for both, "+
			"set %s in the hostSelector of their configurations, or remove a type",
			g.ID, first.Name, first.Architecture, other.Name, other.Architecture, autoscaling.ArchitectureLabel))
	}
}

// cloudOf returns the provider that the group names, or "" if that is no cloud.
func (a *api) cloudOf(g *autoscaling.Group) string {
	v, _ := assess.NamedVersion(a.node.View().Reader, g)
	if v == nil || !a.operations.Ownership.IsCloud(v.Template.Provider) {
		return ""
	}
	return v.Template.Provider
}

// warnOfCloudGroups warns of the first group that the configuration leaves without the metrics that it scales on,
// and of host groups whose types it mixes.
func (a *api) warnOfCloudGroups(ctx context.Context, c *pb.Configuration) {
	for g := range a.node.View().GroupsUsing(autoscaling.UID(c.GetUid())) {
		visible := rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID))
		if visible {
			a.warnOfMixedTypes(ctx, g)
		}
		if visible && a.warnOfStoredUsage(ctx, g, a.cloudOf(g)) {
			return
		}
	}
}

func (a *api) warnOfStoredUsage(ctx context.Context, g *autoscaling.Group, cloud string) (warned bool) {
	if cloud == "" {
		return false
	}
	r := a.node.View().Reader
	readings := slices.DeleteFunc(slices.Collect(assess.Readings(r, g.UID)), func(r assess.Reading) bool { return !r.IsOf(g) })
	for _, reading := range assess.ReadersOf(r, g) {
		readings = append(readings, reading)
	}
	for _, reading := range readings {
		if reading.Source == autoscaling.MetricSourceProvider && a.operations.LacksMetric(cloud, reading.Name) {
			warnOfNoUsage(ctx, g, reading.Name)
			return true
		}
	}
	return false
}

func warnOfNoUsage(ctx context.Context, g *autoscaling.Group, metric string) {
	rpc.Warn(ctx, fmt.Sprintf("group %s: its cloud does not report %s, so rules and alarms on it have no data; "+
		"use the balancer's metrics, pushed ones or a metric source", g.ID, metric))
}
