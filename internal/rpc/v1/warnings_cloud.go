package v1

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/rpc"
)

// warnOfProvider warns of the group's settings that only clouds heed, or that they cannot serve.
func (a *api) warnOfProvider(ctx context.Context, g *autoscaling.Group) {
	hasNetworks := slices.ContainsFunc(g.Zones, func(z autoscaling.Zone) bool { return z.Network != "" })
	if hasNetworks && !a.namesCloud(g) {
		rpc.Warn(ctx, "group "+g.ID+": the network of a zone has no effect unless the provider is a cloud")
	}
}

func (a *api) namesCloud(g *autoscaling.Group) (isCloud bool) {
	if v, _ := lifecycle.NamedVersion(a.node.View().Reader, g); v != nil {
		_, isCloud = a.operations.Ownership.Clouds[v.Template.Provider]
	}
	return isCloud
}
