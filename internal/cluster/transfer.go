package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/peer"
)

const (
	// resignTimeout bounds how long a node that stops tries to hand over.
	resignTimeout = 2 * time.Second
	catchUp       = time.Second
)

// transfer is a request to hand leadership over.
type transfer struct {
	ctx  context.Context
	to   string // empty: the best prepared
	done chan error
}

func newTransfer(ctx context.Context, to string) *transfer {
	return &transfer{ctx: ctx, to: to, done: make(chan error, 1)}
}

func (t *transfer) answer(err error) { t.done <- err }

// TransferLeadership makes another node the leader: the given one, or the best
// prepared one if nodeID is empty. Writes that arrive meanwhile are held, and
// refused with NO_LEADER once leadership has passed.
func (n *Node) TransferLeadership(ctx context.Context, nodeID string) error {
	r := n.raft.Load()
	if r == nil {
		return notLeading()
	}
	if nodeID != "" && nodeID != n.cfg.NodeID && n.others(servers(r))[nodeID] == "" {
		return noNode(nodeID)
	}
	s, err := n.accepting(ctx)
	if err != nil || nodeID == n.cfg.NodeID { // it does not lead, or leads already
		return err
	}
	t := newTransfer(ctx, nodeID)
	select {
	case n.transfers <- t:
	case <-s.over:
		return notLeading()
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-t.done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func noNode(id string) error {
	err := autoscaling.Errorf(autoscaling.NotFound, "node %q does not exist", id)
	err.Resource = "nodes/" + id
	return err
}

// resign hands leadership over before this node stops, if it leads and there are
// other nodes.
func (n *Node) resign() {
	if n.session.Load() == nil || len(n.peers.Peers()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), resignTimeout)
	defer cancel()
	if err := n.TransferLeadership(ctx, ""); err != nil {
		n.log.Warn("stopping without a successor", "error", err)
	}
}

// handOver hands leadership to the given node, or to the first one with the whole
// log. It is called while the writer is paused, so that the successor can have
// the whole log.
func (n *Node) handOver(ctx context.Context, to string) error {
	ctx, cancel := context.WithTimeout(ctx, catchUp)
	defer cancel()
	if s := n.session.Load(); s != nil { // the pings of successor tell the other nodes
		n.termEnds(peer.TermEnd{Term: s.term, Time: n.Now(), Transferred: true})
	}
	target, err := n.successor(ctx, to)
	if err != nil {
		return err
	}
	n.log.Info("handing leadership over", "to", target.ID)
	f := n.raft.Load().LeadershipTransferToServer(raft.ServerID(target.ID), raft.ServerAddress(target.Address))
	if err := await(f, n.mute.begins()); err != nil {
		return autoscaling.Errorf(autoscaling.WrongState, "node %q did not take over: %v", target.ID, err)
	}
	return nil
}

// successor waits for a node that has the whole log. Raft must not be asked
// earlier: a transfer that waits for a follower and loses its leadership
// meanwhile never ends, and blocks the node's next term (hashicorp/raft#696).
func (n *Node) successor(ctx context.Context, to string) (peer.Peer, error) {
	changed, stop := n.peers.Watch()
	defer stop()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		n.peers.Ping()
		last := n.raft.Load().LastIndex()
		voters := n.staying()
		for _, p := range n.peers.Peers() {
			if (to == "" || p.ID == to) && voters[p.ID] && p.Claim.Open && p.Up && p.State.Last >= last {
				return p, nil
			}
		}
		select {
		case <-changed:
		case <-tick.C:
		case <-ctx.Done():
			return peer.Peer{}, n.noSuccessor(to)
		}
	}
}

// staying returns the voters that are to stay voters.
func (n *Node) staying() map[string]bool {
	voters := n.voters()
	for id := range voters {
		if n.machine.View().Node(id).GivesUpVote() {
			delete(voters, id)
		}
	}
	return voters
}

// noSuccessor returns why the given node, or any other one if to is empty, cannot lead.
func (n *Node) noSuccessor(to string) error {
	if to == "" {
		if len(n.voters()) < 2 {
			return autoscaling.Errorf(autoscaling.WrongState, "no other node votes, so none can take over")
		}
		return autoscaling.Errorf(autoscaling.WrongState, "no other node answers and has the whole log")
	}
	problem := "is too far behind"
	if p, ok := n.peers.Peer(to); ok && !p.Up {
		problem = "does not answer" + peer.DescribeFailures(p)
	} else if !n.staying()[to] {
		problem = "does not vote, or is to give up its vote"
	}
	err := autoscaling.Errorf(autoscaling.WrongState, "node %q %s", to, problem)
	err.Resource = "nodes/" + to
	return err
}
