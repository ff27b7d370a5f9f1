package server

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/probe"
)

// probeVersion implements scheduler.ProbeVersion. The address of a simulated machine may belong to a stranger.
func (n *Node) probeVersion(
	ctx context.Context, i *autoscaling.Instance, address string, r probe.Request,
) (autoscaling.ProbeResult, string) {
	if _, isSimulated := n.config.Providers.Compute[i.Provider].(*sim.Settings); isSimulated {
		return autoscaling.ProbeUnclear, ""
	}
	return probe.Version(ctx, address, r)
}
