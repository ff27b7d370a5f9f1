package cluster

import (
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/cluster/integrity"
	"github.com/asctl/as/internal/cluster/peer"
)

// transportTimeout bounds one message of Raft, or each 256 KiB of a snapshot.
const transportTimeout = 3 * time.Second

// raftConfig returns the settings that were measured to be best. Time-outs are long
// enough for a busy machine, because the death of a leader's process is detected and
// not waited for.
func raftConfig(nodeID string, pace int, log hclog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(nodeID)
	c.Logger = log
	c.HeartbeatTimeout = time.Second
	c.ElectionTimeout = time.Second
	c.LeaderLeaseTimeout = 500 * time.Millisecond
	// A follower learns with the next message that an entry is committed. After that of the
	// writer there soon is one (see quietAfter); after others, this time passes up to twice.
	c.CommitTimeout = 500 * time.Millisecond
	// Entries are large, and Raft allocates room for this many with each message.
	c.MaxAppendEntries = 64
	c.BatchApplyCh = true
	c.ShutdownOnRemove = false
	c.TrailingLogs = 2048
	c.SnapshotThreshold = 4096
	c.SnapshotInterval = 30 * time.Second
	c.NoLegacyTelemetry = true
	for _, d := range []*time.Duration{&c.HeartbeatTimeout, &c.ElectionTimeout, &c.LeaderLeaseTimeout, &c.CommitTimeout} {
		*d *= time.Duration(pace)
	}
	return c
}

// startRaft starts Raft on the storage. On empty storage it begins the log of the
// cluster that this node founded with others. Corrupt storage is returned as an
// error, in whatever way Raft runs into it.
func (n *Node) startRaft(storage *Storage, s *stream) (r *raft.Raft, err error) {
	log := hclog.Logger(calm{n.log.Named("raft")})
	conf := raftConfig(n.cfg.NodeID, n.cfg.Pace, log)
	// After the storage was opened anew, the machine still has its state.
	if n.guard.running.Load() {
		snapshots, err := storage.Snapshots.List()
		if err != nil {
			return nil, err
		}
		conf.NoSnapshotRestoreOnStart = len(snapshots) == 0 || snapshots[0].Index <= n.guard.index.Load()
	}
	transport := &transport{peers: n.peers, leads: n.leadsRaft, muted: n.muted, mayVote: n.mayVote, stopped: make(chan struct{})}
	transport.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: s, MaxPool: 4, MaxRPCsInFlight: 2, Timeout: transportTimeout, Logger: log,
	})
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("read the log: %v", p)
		}
		if err != nil {
			transport.Close()
		}
	}()
	// With this, a page of the log file that cannot be read causes a panic and does
	// not end the process.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	if err := n.beginLog(conf, storage, transport); err != nil {
		return nil, err
	}
	if err := beginTerm(storage.Stable, n.self.get().Term); err != nil {
		return nil, err
	}
	logs, snapshots, err := anchorLog(storage.Logs, storage.Snapshots)
	if err != nil {
		return nil, n.startError(err, storage)
	}
	r, err = raft.NewRaft(conf, n.guard, logs, votes{storage.Stable, n.mayVote}, snapshots, transport)
	if err != nil {
		return nil, n.startError(err, storage)
	}
	n.logs.Store(&logs)
	n.guard.running.Store(true)
	n.transport.Store(transport)
	n.disk.serving.Store(true)
	return r, nil
}

// beginLog writes the first log entry of a newly founded cluster and ends the
// founding. If the log is lost later, it is therefore not begun again.
func (n *Node) beginLog(conf *raft.Config, storage *Storage, transport raft.Transport) error {
	id := n.self.get()
	if id.Phase != peer.Founded {
		return nil
	}
	last, err := storage.lastIndex()
	if err != nil {
		return err
	}
	if last == 0 {
		// A bootstrap that was killed may have left its term, and this one would then
		// be refused. Raft has not run yet, so that term was never used.
		if err := storage.Stable.SetUint64([]byte("CurrentTerm"), 0); err != nil {
			return fmt.Errorf("bootstrap: %w", err)
		}
		err := raft.BootstrapCluster(conf, storage.Logs, storage.Stable, storage.Snapshots, transport, configurationOf(id.Founding))
		if err != nil {
			return fmt.Errorf("bootstrap: %w", err)
		}
	}
	return n.self.change(func(id *identity) error {
		id.Phase, id.Founding = peer.Member, nil
		return nil
	})
}

// beginTerm makes the stored term at least the one in which this node was admitted.
func beginTerm(stable raft.StableStore, least uint64) error {
	key := []byte("CurrentTerm")
	term, err := stable.GetUint64(key)
	if err != nil && err.Error() != "not found" { // the stores have no error value for it
		return fmt.Errorf("read the term: %w", err)
	}
	if term >= least {
		return nil
	}
	if err := stable.SetUint64(key, least); err != nil {
		return fmt.Errorf("write the term: %w", err)
	}
	return nil
}

// configurationOf returns the first configuration of a cluster. A member that was
// missing at the founding does not vote until a leader has admitted it.
func configurationOf(f *peer.Founding) raft.Configuration {
	var c raft.Configuration
	for _, id := range slices.Sorted(maps.Keys(f.Members)) {
		s := raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(f.Members[id])}
		if slices.Contains(f.Without, id) {
			s.Suffrage = raft.Nonvoter
		}
		c.Servers = append(c.Servers, s)
	}
	return c
}

// leadsRaft reports whether Raft leads in the term. While Raft is starting, it
// reports true.
func (n *Node) leadsRaft(term uint64) bool {
	r := n.raft.Load()
	return r == nil || (r.State() == raft.Leader && r.CurrentTerm() == term) // nil: only just started
}

// startError returns the cause of a failed start, which Raft only logs.
func (n *Node) startError(err error, storage *Storage) error {
	if snapshots, ok := storage.Snapshots.(*integrity.Snapshots); ok && snapshots.Err() != nil {
		return snapshots.Err()
	}
	if restore := n.guard.restoreErr.Load(); restore != nil {
		return fmt.Errorf("restore a snapshot: %w", *restore)
	}
	return fmt.Errorf("start raft: %w", err)
}

// initialPeers returns the other nodes of the initial cluster.
func (n *Node) initialPeers() map[string]string {
	others := maps.Clone(n.cfg.founders())
	delete(others, n.cfg.NodeID)
	return others
}

// servers returns the members of Raft's latest configuration.
func servers(r *raft.Raft) []raft.Server {
	f := r.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

// followConfiguration has the peer service talk to the nodes of the latest
// configuration. A node that was just admitted knows none.
func (n *Node) followConfiguration() {
	if all := servers(n.raft.Load()); len(all) > 0 {
		n.peers.SetPeers(n.others(all))
	}
}

// others maps the other servers' ids to their addresses.
func (n *Node) others(servers []raft.Server) map[string]string {
	m := map[string]string{}
	for _, s := range servers {
		if string(s.ID) != n.cfg.NodeID {
			m[string(s.ID)] = string(s.Address)
		}
	}
	return m
}

// voters returns the ids of the nodes that vote in the latest configuration. While
// this node knows no configuration, these are the members of the initial cluster, or
// none if the node joins a cluster.
func (n *Node) voters() map[string]bool {
	ids := map[string]bool{}
	if r := n.raft.Load(); r != nil {
		for _, s := range servers(r) {
			if s.Suffrage == raft.Voter {
				ids[string(s.ID)] = true
			}
		}
	}
	if len(ids) == 0 && n.cfg.Join == nil {
		for id := range n.cfg.founders() {
			ids[id] = true
		}
	}
	return ids
}

// standing returns what the death detector needs to know from Raft.
func (n *Node) standing() peer.Standing {
	r := n.raft.Load()
	if r == nil || n.muted() {
		return peer.Standing{} // the node neither campaigns nor judges other nodes
	}
	_, leader := r.LeaderWithID()
	s := peer.Standing{
		Voter: n.open.Load() && n.voters()[n.cfg.NodeID],
		Term:  r.CurrentTerm(), Follower: r.State() == raft.Follower, Leader: string(leader),
		Silence: n.sinceLeader(), LastIndex: r.LastIndex(),
	}
	// Raft reports the term of its last entry only here.
	stats := r.Stats()
	s.LastTerm = statistic(stats, "last_log_term")
	if statistic(stats, "last_snapshot_index") > statistic(stats, "last_log_index") {
		s.LastTerm = statistic(stats, "last_snapshot_term")
	}
	return s
}

// leaderID returns the leader as standing does.
func (n *Node) leaderID() string {
	r := n.raft.Load()
	if r == nil || n.muted() {
		return ""
	}
	_, id := r.LeaderWithID()
	return string(id)
}

// sinceLeader returns how long ago this node last heard from a leader. It is 0 if the
// node leads, has not heard from a leader yet, or does not run Raft.
func (n *Node) sinceLeader() time.Duration {
	r := n.raft.Load()
	if r == nil || r.State() == raft.Leader {
		return 0
	}
	last := r.LastContact()
	if last.IsZero() {
		return 0
	}
	return time.Since(last)
}

func statistic(stats map[string]string, key string) uint64 {
	v, _ := strconv.ParseUint(stats[key], 10, 64)
	return v
}

// campaign sends this node the message with which a leader hands over its place.
// The node then asks for votes at once, without a pre-vote.
func (n *Node) campaign() error {
	r := n.raft.Load()
	if r == nil || n.muted() {
		return errors.New("raft does not run")
	}
	if !n.open.Load() || !n.voters()[n.cfg.NodeID] {
		return errors.New("this node does not vote")
	}
	n.metrics.campaigns.Inc()
	id, address := raft.ServerID(n.cfg.NodeID), raft.ServerAddress(n.cfg.AdvertiseRaft)
	req := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(address),
	}}
	return n.transport.Load().TimeoutNow(id, address, req, &raft.TimeoutNowResponse{})
}
