package server

import (
	"slices"

	"github.com/asctl/as/internal/providers"
)

func (n *Node) hasLevel(level int32) bool { return n.cluster.View().HasLevel(level) }

func (n *Node) clusterAccess() providers.ClusterAccess {
	access := providers.ClusterAccess{HasInternalName: true}
	if n.certificates != nil {
		access.Authority = n.certificates.Authorities()
		access.HasInternalName = n.certificates.Own().Leaf.VerifyHostname(providers.InternalName) == nil
	}
	for node := range n.cluster.View().Nodes() {
		at := len(access.Nodes)
		if node.ID == n.config.NodeID {
			at = 0
		}
		addresses := providers.NodeAddresses{GRPC: node.GRPCAddress, HTTP: node.HTTPAddress}
		access.Nodes = slices.Insert(access.Nodes, at, addresses)
	}
	return access
}
