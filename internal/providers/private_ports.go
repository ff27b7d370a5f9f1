package providers

import "context"

// PortRules say who may connect to the ports of machines, on all hosts alike. Their lists are in order.
type PortRules struct {
	// Admitted are the IP addresses or DNS names of the nodes and of all hosts.
	Admitted []string
	// Closed are the IP addresses of the hosts whose ports are private.
	Closed []string
	// OpenPorts stay open to all: those of pools, of the nodes' APIs, and of the hosts' SSH servers.
	OpenPorts []uint16
	// NodesShareMachine is set if all nodes reach a host from the same address as the leader.
	NodesShareMachine bool
}

// PortStatus is what this node has last found out about the private ports of a host.
type PortStatus struct {
	// Problem is why they are not private, with the Advice to solve it; "": they are.
	Problem, Advice string
	// Unprotected are the instances whose machines were not created for private ports.
	Unprotected []string
}

// PortCloser is implemented by compute providers that can keep the ports of their machines private.
//
// HasPrivatePorts reports whether the settings ask for that.
//
// HostAddresses returns the IP address or DNS name from which each host connects to others, where that is known.
//
// ClosePorts returns when the host enforces the rules, also after a reboot. Repeating the call is cheap, and repairs what
// others have stopped or removed. An error keeps no machine from running.
//
// CheckNetwork returns the addresses of the host's own interfaces beside that of HostAddresses, in order. It needs an
// earlier ClosePorts. The error is an ErrCannotPublish if the host has lost the firewall rules that machines need.
//
// OpenPorts removes all that ClosePorts has left on the host.
//
// PortStatuses returns the results of ClosePorts by host. It makes no request.
type PortCloser interface {
	HasPrivatePorts() bool
	HostAddresses() map[string]string
	ClosePorts(ctx context.Context, fence Fence, host string, rules PortRules) error
	CheckNetwork(ctx context.Context, host string) ([]string, error)
	OpenPorts(ctx context.Context, fence Fence, host string) error
	PortStatuses() map[string]PortStatus
}
