package providers

import (
	"context"
	"net/netip"
)

// NameSpec lets a machine resolve the service names of its namespace.
type NameSpec struct {
	Namespace string
	// Own are the names of the machine's group; a job has none. The machine resolves them to itself, because its health
	// check may use one before the name leads to it. If there are any, each TCP port that the image declares gets an
	// endpoint, too.
	Own []string
}

// ServiceName is a name of a namespace, and where connections to it go. It resolves also without targets.
type ServiceName struct {
	Name    string
	Targets []NameTarget // ordered by Port and Instance
}

// NameTarget is one port of one instance behind a name. A port of the name that has no target refuses connections.
type NameTarget struct {
	Port     int32 // that clients connect to, and the instance listens on
	Instance string
	Host     string
	Address  netip.AddrPort // the endpoint of the port
}

// NameAttempts counts a relay's attempts to connect to one target, since a time that may change.
type NameAttempts struct {
	// Begun includes those that have failed, are under way, or were abandoned by the client.
	Begun, Failed int64
}

// NameKeeper is implemented by compute providers whose machines can reach each other by service names.
//
// SetNames returns when the machines of the namespace on the host resolve exactly these names, and new connections go to
// exactly these targets. It cuts no connection of a name that stays, also not those to a target that is gone. Without
// names, it removes all that the host has for the namespace and that no machine uses. Repeating the call is cheap, and
// repairs what others have stopped or removed. Callers make one call at a time for a host and a namespace.
//
// NamespacesWithNames returns the namespaces for which the host still has anything from SetNames.
//
// NameConnections returns how many connections the machines on the host have open through the name to each of the
// targets, which may be former ones.
//
// NameClients returns how many connections each machine on the host has open through the names, by the id of its
// instance or job. One that has just closed its last may be listed with 0. The id "" stands for all unknown clients.
//
// NameAttempts returns the counters for each target of the name on the host. It connects to none of them.
type NameKeeper interface {
	SetNames(ctx context.Context, fence Fence, host, namespace string, names []ServiceName) error
	NamespacesWithNames(ctx context.Context, host, cluster string) ([]string, error)
	NameConnections(ctx context.Context, host, cluster, namespace, name string, targets []NameTarget) ([]int, error)
	NameClients(ctx context.Context, host, cluster, namespace string, names []string) (map[string]int, error)
	NameAttempts(ctx context.Context, host, cluster, namespace string, name ServiceName) ([]NameAttempts, error)
}
