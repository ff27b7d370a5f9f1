package server

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
)

// tagHasMoved implements v1.TagLookup. It asks through one host after another, until one has reached the registry.
func (n *Node) tagHasMoved(
	ctx context.Context, r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
) bool {
	resolver, ok := n.outside.compute[v.Template.Provider].(providers.ImageResolver)
	login, problem := plan.PullSecret(r, v.Configuration, v.Version, n.keys.Open)
	if !ok || problem != "" {
		return false
	}
	spec := plan.PinnedSpec(g, v)
	spec.PullSecret = login
	for _, host := range plan.HostsToAsk(r, g, v) {
		moved, err := resolver.TagHasMoved(ctx, host, spec)
		if err == nil {
			return moved
		}
		n.log.Debug("tag is not looked up", "group", g.ID, "host", host, "error", err)
	}
	return false
}
