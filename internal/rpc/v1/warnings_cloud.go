package v1

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnOfProvider warns of the group's settings that only clouds heed, or that they cannot serve.
func (a *api) warnOfProvider(ctx context.Context, g *autoscaling.Group) {
	hasNetworks := slices.ContainsFunc(g.Zones, func(z autoscaling.Zone) bool { return z.Network != "" })
	if hasNetworks && !a.namesCloud(g) {
		rpc.Warn(ctx, "group "+g.ID+": the network of a zone has no effect unless the provider is a cloud")
	}
	if stored := a.node.View().GroupByID(g.Namespace, g.ID); stored != nil && a.namesCloud(g) {
		a.warnOfStoredUsage(ctx, stored)
	}
	a.warnOfMixedTypes(ctx, g)
	if v, _ := lifecycle.NamedVersion(a.node.View().Reader, g); v != nil && a.doubts != nil {
		for _, warning := range a.doubts(v.Template.Provider, &g.GroupSpec) {
			rpc.Warn(ctx, "group "+g.ID+": "+warning)
		}
	}
}

// warnOfMixedTypes warns of a host group that may rent hosts of several architectures.
func (a *api) warnOfMixedTypes(ctx context.Context, g *autoscaling.Group) {
	r := a.node.View().Reader
	v, _ := lifecycle.NamedVersion(r, g)
	if g.HostGroup == nil || v == nil {
		return
	}
	if first, other, isMixed := lifecycle.MixedTypes(r, v); isMixed {
		rpc.Warn(ctx, fmt.Sprintf("group %s: type %s is %s, but %s is %s: build your images for both, "+
			"set %s in the hostSelector of their configurations, or remove a type",
			g.ID, first.Name, first.Architecture, other.Name, other.Architecture, autoscaling.ArchitectureLabel))
	}
}

func (a *api) namesCloud(g *autoscaling.Group) bool {
	v, _ := lifecycle.NamedVersion(a.node.View().Reader, g)
	return v != nil && a.operations.Ownership.IsCloud(v.Template.Provider)
}

// warnOfCloudMetric warns of a rule or an alarm on the usage of cloud machines.
func (a *api) warnOfCloudMetric(ctx context.Context, resource string, metric *pb.Metric) {
	if len(a.operations.Ownership.Clouds) == 0 || metric.GetSource() != autoscaling.MetricSourceProvider {
		return
	}
	name := childName(resource)
	if g := a.node.View().GroupByID(name.Namespace, name.Group); g != nil && a.namesCloud(g) {
		warnOfNoUsage(ctx, g, metric.GetName())
	}
}

// warnOfCloudGroups warns of the first group that the configuration leaves without the metrics that it scales on,
// and of host groups whose types it mixes.
func (a *api) warnOfCloudGroups(ctx context.Context, c *pb.Configuration) {
	for g := range a.node.View().GroupsUsing(autoscaling.UID(c.GetUid())) {
		visible := rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID))
		if visible {
			a.warnOfMixedTypes(ctx, g)
		}
		if visible && a.namesCloud(g) && a.warnOfStoredUsage(ctx, g) {
			return
		}
	}
}

func (a *api) warnOfStoredUsage(ctx context.Context, g *autoscaling.Group) (warned bool) {
	for rule := range a.node.View().Rules(g.UID) {
		if m, _ := rule.Measures(); m != nil && m.Source == autoscaling.MetricSourceProvider {
			warnOfNoUsage(ctx, g, m.Name)
			return true
		}
	}
	for alarm := range a.node.View().AlarmTasks(g.UID) {
		if alarm.Metric.Source == autoscaling.MetricSourceProvider {
			warnOfNoUsage(ctx, g, alarm.Metric.Name)
			return true
		}
	}
	return false
}

func warnOfNoUsage(ctx context.Context, g *autoscaling.Group, metric string) {
	rpc.Warn(ctx, fmt.Sprintf("group %s: cloud machines report no CPU or memory, so rules and alarms on %s have no data; "+
		"use the balancer's metrics, pushed ones or a metric source", g.ID, metric))
}
