package cluster

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
)

// AskAboutHost returns what another node's Config.Reach says, or an error if that node does not respond.
func (n *Node) AskAboutHost(ctx context.Context, id, provider, host string) (autoscaling.Reach, error) {
	return n.peers.AskAboutHost(ctx, id, provider, host)
}
