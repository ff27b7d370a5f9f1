package cluster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net"
	"os"
	"sort"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/integrity"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/trust/pki"
)

// Config configures a node. It must not be changed after New.
type Config struct {
	NodeID string
	// DataDir holds log, snapshots and lock. Empty: everything in memory.
	DataDir string
	// RaftAddr is listened on, for Raft and for the peer service.
	RaftAddr string
	// AdvertiseRaft is the address at which other nodes reach RaftAddr. Empty: this
	// node's address in the initial cluster, or else RaftAddr.
	AdvertiseRaft string
	advertises    bool // AdvertiseRaft was given: a default may be out of date, or no address for others
	// InitialCluster maps node id to Raft address. It is used once, while there is
	// no data yet, and must be the same on all nodes. Empty: a cluster of this node
	// alone.
	InitialCluster map[string]string
	ClusterName    string // used once, at bootstrap
	// Join returns the Raft addresses of the nodes of a running cluster by id. If it is
	// set, a node without data founds no cluster, but waits until a leader admits it.
	// InitialCluster is ignored then.
	Join func(ctx context.Context) (map[string]string, error)
	// AutoJoin has this node, while it leads, add nodes that ask to join.
	AutoJoin bool
	// StateLevel is the highest state level that this node knows. 0: fsm.StateLevel. Tests run nodes of
	// other versions with it.
	StateLevel int32
	// SaveOlderState writes a state to a file before this node migrates it, and returns the file's name. Index is a
	// position of the log that the state includes. Nil: it fails.
	SaveOlderState func(state fsm.View, index uint64) (string, error)
	// Secrets are the cluster's secrets, with which nodes prove themselves to each
	// other. Without any, every process that reaches RaftAddr is accepted as a node.
	Secrets peer.Secrets
	// Certificates prove which node this is, and are required of the other nodes.
	// Nil: none.
	Certificates *pki.Certificates

	// Record describes this node to the others. ID, RaftAddress and UpdateTime are
	// filled in.
	Record autoscaling.Node

	// Lead does the work of a leader and blocks until ctx ends. If it returns
	// earlier, leadership is handed to another node. Nil: nothing is done.
	Lead func(ctx context.Context, leadership Leadership) error

	// Postpone returns a change for each record with a deadline that does not run while the cluster has no leader. The
	// change moves it by the given time. Nil: all deadlines run.
	Postpone func(r fsm.Reader, by time.Duration) iter.Seq[func(*fsm.Tx)]

	// Reports returns the reports of this node's built-in balancer. ReportsChanged,
	// if set, is signalled when they should be sent at once.
	Reports        func() []peer.Report
	ReportsChanged <-chan struct{}

	// Problems returns what keeps this node from serving, beyond what the node itself
	// observes. The other nodes learn of it. Nil: nothing.
	Problems func() []autoscaling.Condition

	// MasterKeys returns the ids of this node's master keys, from memory. Nil: it has none.
	MasterKeys func() []string

	// Lacks names, from memory, what this node would need as the leader and does not have. It
	// hands over to a voter that lacks less. Nil: nothing.
	Lacks func() []string

	// Parcel handles what another node sent with SendParcel and returns the reply.
	// Nil: parcels are not taken.
	Parcel func(from string, parcel []byte) []byte
	// Reach tells the leader whether this node reaches the engine of a host. It does not wait, and may be nil.
	Reach func(provider, host string) autoscaling.Reach

	// ServeFiles serves the connections that other nodes make with DialFiles, until ctx ends. Nil: they are closed.
	ServeFiles func(ctx context.Context, l net.Listener)
	// MayLeave returns why the leader must refuse to remove a node, or itself, for now. It returns within seconds, and may be nil.
	MayLeave func(ctx context.Context, id string) error

	Logger  hclog.Logger          // nil: none
	Metrics prometheus.Registerer // nil: none
	IDs     fsm.IDs               // nil: random ones

	// Clock is the wall clock. Nil: time.Now. Tests give a skewed one.
	Clock func() time.Time
	// Network makes listeners and connections. Nil: TCP.
	Network Network
	// Storage replaces DataDir; tests keep it over restarts.
	Storage *Storage
	// Exit ends the process at once with an error. It is called when Raft meets
	// damaged data and must not run any further. Nil: the error is written to
	// standard error, and the process ends with status 1.
	Exit func(error)
	// DiskTimeout is how long one access to the disk may take. If an access takes
	// longer, this node takes no part in the cluster until it has returned. 0: three
	// seconds.
	DiskTimeout time.Duration
	// Resources reports the resources that the node may run short of. Nil: those of
	// the process.
	Resources func() Resources
	// DigestEvery is how often a leader has all nodes compare digests of their
	// states. 0: ten minutes.
	DigestEvery time.Duration
	// Pace multiplies the intervals and time-outs of Raft and of the peer service,
	// so that tests over hours of virtual time need not simulate every heartbeat. 0:
	// 1.
	Pace int
}

// Network makes the connections of a node.
type Network interface {
	Listen(address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// Storage is where Raft keeps its log, its votes and its snapshots.
type Storage struct {
	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	// Identity keeps the node's identity. Nil: the identity ends with the run.
	Identity IdentityStore
}

// MemoryStorage returns an empty Storage in memory.
func MemoryStorage() *Storage {
	s := &Storage{Identity: new(memoryIdentity)}
	s.clear()
	return s
}

// clear makes a storage in memory empty, except for the identity.
func (s *Storage) clear() {
	store := raft.NewInmemStore()
	s.Logs, s.Stable, s.Snapshots = store, store, raft.NewInmemSnapshotStore()
}

// sealed returns the storage with entries that carry checksums.
func (s *Storage) sealed(damaged func(error)) *Storage {
	return &Storage{Logs: &integrity.Log{LogStore: s.Logs, Damaged: damaged}, Stable: s.Stable, Snapshots: s.Snapshots, Identity: s.Identity}
}

func exitProcess(err error) {
	fmt.Fprintln(os.Stderr, "asserver:", err)
	os.Exit(1)
}

// check returns an error for a configuration that cannot work, and fills in the
// defaults.
func (c *Config) check() error {
	if c.NodeID == "" {
		return errors.New("no node id")
	}
	if c.RaftAddr == "" {
		return errors.New("no raft address")
	}
	if c.Join != nil {
		c.InitialCluster = nil
	}
	c.advertises = c.AdvertiseRaft != ""
	if c.AdvertiseRaft == "" {
		c.AdvertiseRaft = c.InitialCluster[c.NodeID]
	}
	if c.AdvertiseRaft == "" {
		c.AdvertiseRaft = c.RaftAddr
	}
	if c.ClusterName == "" {
		c.ClusterName = "main"
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.MasterKeys == nil {
		c.MasterKeys = func() []string { return nil }
	}
	if c.Lacks == nil {
		c.Lacks = func() []string { return nil }
	}
	if c.Problems == nil {
		c.Problems = func() []autoscaling.Condition { return nil }
	}
	if c.IDs == nil {
		c.IDs = &RandomIDs{}
	}
	if c.Clock == nil {
		c.Clock = time.Now
	}
	if c.Network == nil {
		c.Network = tcp{}
	}
	if c.Exit == nil {
		c.Exit = exitProcess
	}
	c.Pace = max(c.Pace, 1)
	if c.SaveOlderState == nil {
		c.SaveOlderState = func(fsm.View, uint64) (string, error) { return "", errors.ErrUnsupported }
	}
	if c.StateLevel == 0 {
		c.StateLevel = fsm.StateLevel
	}
	if c.DiskTimeout == 0 {
		c.DiskTimeout = defaultDiskTimeout
	}
	if c.DigestEvery == 0 {
		c.DigestEvery = defaultDigestEvery
	}
	if c.Lead == nil {
		c.Lead = func(ctx context.Context, _ Leadership) error { <-ctx.Done(); return nil }
	}
	return nil
}

// checkInitialCluster checks the initial cluster before a first start. Later
// starts ignore it.
func (c *Config) checkInitialCluster() error {
	if len(c.InitialCluster) == 0 {
		return nil
	}
	own, ok := c.InitialCluster[c.NodeID]
	if !ok {
		return fmt.Errorf("node id %q is not in the initial cluster %v", c.NodeID, c.initialIDs())
	}
	if c.AdvertiseRaft != own {
		return fmt.Errorf("the initial cluster has node %q at %s, but it advertises %s", c.NodeID, own, c.AdvertiseRaft)
	}
	used := map[string]string{}
	for _, id := range c.initialIDs() {
		address := c.InitialCluster[id]
		if _, _, err := net.SplitHostPort(address); err != nil {
			return fmt.Errorf("initial cluster: address of %q: %w", id, err)
		}
		if other, twice := used[address]; twice {
			return fmt.Errorf("initial cluster: %q and %q have the same address %s", other, id, address)
		}
		used[address] = id
	}
	return nil
}

func (c *Config) initialIDs() []string {
	ids := make([]string, 0, len(c.InitialCluster))
	for id := range c.InitialCluster {
		ids = append(ids, id)
	}
	sort.Strings(ids)
	return ids
}
