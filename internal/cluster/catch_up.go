package cluster

import (
	"context"
	"time"

	"github.com/asctl/as/internal/cluster/peer"
)

const (
	catchUpPause = 10 * time.Millisecond
	// recentContact is the time of several heartbeats. A node that is cut off, or has just started, first waits for one.
	recentContact = 500 * time.Millisecond
)

// CatchUp returns when this node has applied what was committed before the call, or when ctx ends. A heartbeat does not
// say what is committed, so the node asks the leader.
func (n *Node) CatchUp(ctx context.Context) {
	hasContact := poll(ctx, func() bool { return n.Age() < n.paced(recentContact) })
	leader, _ := n.Leader()
	before, isFollower := n.peers.Peer(leader.ID)
	if !hasContact || !isFollower {
		return
	}
	var now peer.Peer
	hasAnswer := poll(ctx, func() bool {
		n.peers.Ping()
		now, _ = n.peers.Peer(leader.ID)
		return now.Pongs > before.Pongs+1 // the first may answer a ping from before the call
	})
	if hasAnswer {
		poll(ctx, func() bool { return n.AppliedIndex() >= now.State.Commit })
	}
}

// poll reports whether the condition has held before ctx ended.
func poll(ctx context.Context, holds func() bool) bool {
	tick := time.NewTicker(catchUpPause)
	defer tick.Stop()
	for !holds() {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
	}
	return true
}
