package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/fsm"
)

// View returns the newest applied state of this node.
func (n *Node) View() fsm.View { return n.machine.View() }

// Machine returns the replicated state, for subscriptions.
func (n *Node) Machine() *fsm.Machine { return n.machine }

// Now returns replicated time: the stamp that a batch would get now. It never
// goes back, even when the leader changes, unless time is set.
func (n *Node) Now() autoscaling.Time {
	v := n.machine.View()
	return n.clock.now(v.Stamp(), v.TimeSets())
}

// LinearizableView returns a state that includes everything acknowledged before
// the call. It works only on the leader; other nodes return NO_LEADER.
func (n *Node) LinearizableView(ctx context.Context) (fsm.View, error) {
	s, err := n.accepting(ctx)
	if err != nil {
		return fsm.View{}, err
	}
	if err := n.verifier.join().wait(ctx, s.over); err != nil {
		if ctx.Err() != nil {
			return fsm.View{}, ctx.Err()
		}
		return fsm.View{}, notLeading()
	}
	// The round proves that this node led at some moment during it. The unchanged
	// term proves that this was after the barrier of the session.
	if r := n.raft.Load(); r == nil || r.CurrentTerm() != s.term {
		return fsm.View{}, notLeading()
	}
	return n.machine.View(), nil
}

// AppliedIndex returns Raft's index of the last entry applied on this node.
func (n *Node) AppliedIndex() uint64 {
	r := n.raft.Load()
	if r == nil {
		return n.guard.index.Load()
	}
	// Raft's index is that of the last entry handed to the state machine. It is
	// ahead while the machine still works on entries, and it counts entries that are
	// not for the machine.
	handed, applied := r.AppliedIndex(), n.guard.index.Load()
	if handed <= applied { // less only after the storage was opened anew
		return applied
	}
	if handed == n.guard.done.Load() && !n.guard.busy.Load() {
		return handed
	}
	// Stats formats all that Raft knows, so it is asked only when the last entry is
	// not for the machine, or not applied yet, and only until it is.
	stats := r.Stats()
	if statistic(stats, "fsm_pending") == 0 && !n.guard.busy.Load() &&
		n.hasNoCommand(max(n.guard.index.Load(), statistic(stats, "last_snapshot_index")), handed) {
		n.guard.done.Store(handed)
		return max(handed, n.guard.index.Load())
	}
	return n.guard.index.Load()
}

// hasNoCommand reports whether no entry above after, up to last, is for the state machine. An empty queue does not show
// that: the machine's goroutine may have taken entries from it, and not have run since.
func (n *Node) hasNoCommand(after, last uint64) bool {
	logs := *n.logs.Load()
	for index := last; index > after; index-- {
		var entry raft.Log
		if logs.GetLog(index, &entry) != nil || entry.Type == raft.LogCommand {
			return false
		}
	}
	return true
}

// Leader returns the leader as far as this node knows it. While this node takes
// no part, Raft's information is outdated, and while it loads its state, Raft has
// none. A peer that reports itself as the leader is returned instead.
func (n *Node) Leader() (Leader, bool) {
	if n.muted() {
		return n.reportedLeader()
	}
	r := n.raft.Load()
	if r == nil {
		return n.reportedLeader()
	}
	_, id := r.LeaderWithID()
	if id == "" {
		return Leader{}, false
	}
	l := Leader{ID: string(id), Term: r.CurrentTerm()}
	if l.ID == n.cfg.NodeID {
		l.GRPCAddress = n.cfg.Record.GRPCAddress
	} else {
		l.GRPCAddress = n.addressOf(l.ID)
	}
	return l, true
}

// reportedLeader is not inlined, like addressOf: every call of the API asks for the leader,
// and its stack would have to grow for the records of other nodes.
//
//go:noinline
func (n *Node) reportedLeader() (Leader, bool) {
	p, found := leaderAmong(n.peers.Peers())
	// A node that has only just started has not read its identity, and one that joins belongs to no cluster yet.
	if own := n.self.get(); !found || own == nil || p.Identity.Cluster != own.Cluster {
		return Leader{}, false
	}
	return Leader{ID: p.ID, GRPCAddress: p.Record.GRPCAddress, Term: p.State.Term}, true
}

//go:noinline
func (n *Node) addressOf(id string) string { return n.record(id).GRPCAddress }

// record returns a node's record: as the node itself reported it, else from the
// replicated state.
func (n *Node) record(id string) autoscaling.Node {
	if id == n.cfg.NodeID {
		return n.cfg.Record
	}
	if p, ok := n.peers.Peer(id); ok && p.Known {
		return p.Record
	}
	if r := n.lastKnownView().Node(id); r != nil {
		return *r
	}
	return autoscaling.Node{ID: id}
}

// Reports returns the reports of all nodes that serve a pool or may serve it.
// Only the leader receives all of them.
func (n *Node) Reports(pool string) []peer.NodeReport { return n.peers.PoolReports(pool) }

// WatchReports returns a channel (capacity 1) that is signalled when the reports
// have changed, or a node came or went, until stop is called.
func (n *Node) WatchReports() (changed <-chan struct{}, stop func()) { return n.peers.WatchReports() }
