package providers

// InternalName stands for the nodes' private addresses in containers.
const InternalName = "as.internal"

// ClusterAccess is how machines reach the nodes.
type ClusterAccess struct {
	Nodes     []NodeAddresses // the node that answers is the first
	Authority string          // the certificates that verify the nodes, as PEM; "": they have no TLS
	// HasInternalName is set if callers may use InternalName: the node's certificate, if any, covers it.
	HasInternalName bool
}

// NodeAddresses are what a node advertises, as HOST:PORT.
type NodeAddresses struct{ GRPC, HTTP string }
