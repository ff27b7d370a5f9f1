package providers

import (
	"context"
	"crypto/ed25519"
	"net/netip"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
)

// Settings are the settings of one provider of the contract P, such as Compute. Each type of provider has a struct of
// its own, whose fields are the keys in the configuration file; package configfile says how. A method SetDefaults, where
// there is one, sets the defaults before the file is read.
type Settings[P any] interface {
	// Validate returns an error for each mistake, which begins with the key. The cluster starts with that many nodes.
	Validate(nodes int) []error
	// Open makes the provider. It may make directories, and starts nothing. A provider that is an io.Closer is closed
	// when the node ends.
	Open(Dependencies) (P, error)
}

// Dependencies are what a node gives to the providers that it opens.
type Dependencies struct {
	Name    string // of the provider in the configuration file
	Logger  hclog.Logger
	Metrics prometheus.Registerer
	Dev     bool // the node runs with --dev

	// For compute providers. SecretsOf returns the current secrets of an instance; it may be nil.
	OpenSecret OpenSecret
	SecretsOf  func(instance string) map[string]Secret
	// RecordedMachine returns the id of an instance's machine in this node's state, or "". It may be nil.
	RecordedMachine func(instance string) string
	// RecordedStore returns the store of a provider in this node's state, or "". It may be nil.
	RecordedStore func(provider string) string
	// IsLive reports whether this node's state has the instance, and it has not ended. LiveMachines returns such
	// instances at a provider, by the ids of their machines. Both may be nil.
	IsLive       func(instance string) bool
	LiveMachines func(provider string) map[string]string
	// IsReleased reports whether this node's state has the machine as released. It may be nil.
	IsReleased func(provider, machineID string) bool
	// IsPending reports whether an instance is on its way into service. It may be nil.
	IsPending func(instance string) bool
	// LeavingFor returns for how long an instance has been unhealthy or on its way out, or 0. It may be nil.
	LeavingFor func(instance string) time.Duration
	// AddedHosts returns the provider's hosts in this node's state, and SSHKey what logs in to them. Nil: there are none.
	AddedHosts func(provider string) []Host
	SSHKey     func() (ed25519.PrivateKey, error)
	// EnsureSSHKey creates the key if there is none, which only the leader can. It returns the line for authorized_keys.
	EnsureSSHKey func(context.Context) (line string, err error)
	// PushedImage returns the image with that reference in this node's state, or nil. It may be nil.
	PushedImage func(reference string) *PushedImage
	// ClusterAccess tells how machines reach the nodes. It may be nil.
	ClusterAccess func() ClusterAccess

	// For metric sources. ServiceEndpoints returns those of the ready instances behind a port of a service name, or why
	// there is none.
	ServiceEndpoints func(namespace, name string, port int32) ([]netip.AddrPort, error)

	// For balancers whose pools the nodes serve themselves.
	PoolConnections int // the most that one pool may have on this node
	PoolReports     ReportSource
}

// NodeReport is what one node reports of a pool that it serves, as the leader holds it.
type NodeReport struct {
	Node       string
	Reachable  bool             // the leader waits for reachable nodes only
	Index      uint64           // of the applied state whose targets the node serves
	Open       map[string]int32 // requests in flight by instance
	Requests   uint64           // since the node started
	Errors     uint64           // see Traffic
	Rejected   uint64           // see Traffic
	Unanswered uint64           // see Traffic
	Latencies  Latencies
	Cohorts    map[string]CohortCounts // see Traffic
	Groups     map[string]GroupTraffic // see Traffic
	Responses  map[string]Responses    // see Traffic
	Queues     map[string]Queue        // see Traffic
	Busy       []string                // instances whose checks may time out: they are at their limit, and respond
	Working    []string                // instances that have a request, and may as well hang
	Age        time.Duration           // see Traffic
	Demand     map[string]Demand       // by the uid of each group that holds requests
}

// ReportSource is the leader's view of the nodes' reports, including its own node's.
type ReportSource interface {
	// Reports returns the reports of the nodes that serve the pool.
	Reports(pool string) []NodeReport
	// Changed returns a channel that is closed when a report or the reachability of a node changes next.
	Changed() <-chan struct{}
}
