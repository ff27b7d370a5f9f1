package cluster

import "github.com/asctl/as/internal/cluster/peer"

// Digest is the newest digest of the node's state, nil before the first.
func (n *Node) Digest() *peer.Digest { return n.digests.newest() }

// StopApplying makes the state machine stop as if an entry could not be applied.
func (n *Node) StopApplying(err error) { n.guard.stop(err) }

// AppliedIndexBehind returns AppliedIndex as it is while the state machine has taken the entries after index from Raft's
// queue, but has not started to apply them.
func (n *Node) AppliedIndexBehind(index uint64) uint64 {
	defer n.guard.index.Store(n.guard.index.Swap(index))
	n.guard.done.Store(0)
	return n.AppliedIndex()
}

// Pong returns what the node tells the others about itself.
func (n *Node) Pong() peer.State { return n.state() }

// Meet judges a hello with the identity and claim of the pong.
func (n *Node) Meet(s peer.State) (forgot string, err error) { return n.meet(s.Identity, s.Claim) }
