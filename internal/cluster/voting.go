package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/peer"
)

// servers returns the members as this node knows them.
func (n *Node) servers() []raft.Server {
	if r := n.raft.Load(); r != nil {
		if s := servers(r); len(s) > 0 {
			return s
		}
	}
	var all []raft.Server
	for id, address := range n.cfg.founders() {
		all = append(all, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address)})
	}
	slices.SortFunc(all, func(a, b raft.Server) int {
		if a.ID < b.ID {
			return -1
		}
		return 1
	})
	return all
}

// term returns Raft's current term, or 0 while this node takes no part.
func (n *Node) term() uint64 {
	if r := n.raft.Load(); r != nil && n.open.Load() {
		return r.CurrentTerm()
	}
	return 0
}

// verifyLeader returns nil if this node led at some moment after the call began.
// For that, a quorum of the voters, asked since then, must be in no later term,
// so that none of them had voted for another leader. Raft's VerifyLeader proves
// less: it counts the responses of non-voters, and responses to messages sent
// earlier, which a frozen leader finds waiting when it continues.
func (n *Node) verifyLeader() error {
	r := n.raft.Load()
	term := r.CurrentTerm()
	if r.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	voters := n.voters()
	needed := int64(len(voters)/2 + 1)
	if !voters[n.cfg.NodeID] {
		return raft.ErrNotLeader
	}
	ctx, cancel := context.WithTimeout(context.Background(), transportTimeout)
	defer cancel()
	var agree atomic.Int64
	agree.Store(1)
	done := make(chan struct{}, len(voters))
	for id := range voters {
		if id == n.cfg.NodeID {
			continue
		}
		go func() { // ends with ctx
			if t, err := n.peers.Term(ctx, id); err == nil && t <= term {
				agree.Add(1)
			}
			done <- struct{}{}
		}()
	}
	for left := len(voters) - 1; left > 0 && agree.Load() < needed; left-- {
		<-done
	}
	if agree.Load() < needed || r.State() != raft.Leader || r.CurrentTerm() != term || n.muted() {
		return raft.ErrNotLeader
	}
	return nil
}

// lookAtSelf does the periodic work on this node's own membership, about once a
// second.
func (n *Node) lookAtSelf() {
	n.tryOpen()
	n.keepMarksSometimes()
	n.removeAside()
	n.compareDigests()
	if why := n.self.convicted(); why != "" && n.withoutUs.steady(n.peers.Peers(), n.paced(leaseOver)) {
		select {
		case n.replaced <- why:
		default:
		}
	}
}

// leaderAmong returns the node that leads and accepts writes, if it is one of
// these.
func leaderAmong(peers []peer.Peer) (leader peer.Peer, found bool) {
	i := slices.IndexFunc(peers, func(p peer.Peer) bool { return p.Up && p.State.Leads })
	if i < 0 {
		return peer.Peer{}, false
	}
	return peers[i], true
}

// leaseOver is longer than any leader takes to notice that it has lost its
// quorum.
const leaseOver = 2 * time.Second

// ledByOthers is the last seen leader other than this node, with the time when it
// was first seen in its term.
type ledByOthers struct {
	id    string
	term  uint64
	since time.Time
}

// steady reports whether another node has led in one term for the given time. If
// so, a quorum follows it, and this node's data is not needed.
func (l *ledByOthers) steady(peers []peer.Peer, long time.Duration) bool {
	p, found := leaderAmong(peers)
	if !found {
		*l = ledByOthers{}
		return false
	}
	if l.id != p.ID || l.term != p.State.Term {
		*l = ledByOthers{id: p.ID, term: p.State.Term, since: time.Now()}
	}
	return time.Since(l.since) >= long
}

// marksEvery is how often marks of the other nodes' logs are stored if no other
// change of the identity stores them.
const marksEvery = time.Minute

// keepMarksSometimes records how far the other nodes' logs reach, and stores that
// every marksEvery.
func (n *Node) keepMarksSometimes() {
	for _, p := range n.peers.Peers() {
		if r, ok := n.self.peer(p.ID); ok && p.Up && p.State.Claim.HasData() && r.Nonce == p.State.Claim.Nonce {
			n.self.mark(p.ID, p.State.Identity.Directory, min(p.State.Commit, p.State.Last))
		}
	}
	if time.Since(n.marksKept) >= marksEvery*time.Duration(n.cfg.Pace) {
		n.keepMarks()
	}
}

// keepMarks stores how far the other nodes' logs reach.
func (n *Node) keepMarks() {
	if _, since := n.disk.hanging(); n.muted() || since >= n.paced(suspicious) {
		return // the write would have to wait for the disk
	}
	n.marksKept = time.Now()
	if !n.self.marked() {
		return
	}
	if err := n.self.change(func(*identity) error { return nil }); err != nil {
		n.log.Warn("could not store how far the other nodes are", "error", err)
	}
}

// place returns the reasons why this node takes no part, as sentences, or none if
// it does.
func (n *Node) place() []string {
	own := n.self.get()
	switch later := n.replacedBy(); {
	case own == nil:
		return nil
	case later != "":
		return []string{replacedText(later)}
	case n.self.convicted() != "":
		text := "this node does not vote: " + n.self.convicted()
		peers := n.peers.Peers()
		needs := n.dataNeeded(peers)
		if _, led := leaderAmong(peers); !led && needs != "" {
			text += "; " + needs
		}
		return []string{text}
	case n.self.telling() != "":
		return []string{n.self.telling() + peer.DescribeFailures(n.peers.Peers()...)}
	case n.raft.Load() != nil && !n.open.Load():
		return append(n.peers.Problems(), fmt.Sprintf("this node does not vote yet: a majority of the voters must have taken notice of its start; %s",
			cmp.Or(n.dataNeeded(n.peers.Peers()), "they are being asked")+peer.DescribeFailures(n.peers.Peers()...)))
	}
	return nil
}

// describeNoLeader returns the sentence for a node that knows no leader, with what is
// missing for one if withNeeds is set.
func (n *Node) describeNoLeader(withNeeds bool) string {
	if needs := n.dataNeeded(n.peers.Peers()); needs != "" && withNeeds {
		return "no leader is known: " + needs + peer.DescribeFailures(n.peers.Peers()...)
	}
	return "no leader is known"
}

// membershipWarnings returns what an operator should know about which nodes vote,
// as sentences.
func (n *Node) membershipWarnings() []string {
	texts := n.place()
	peers := n.peers.Peers()
	voters := n.voters()
	if _, led := n.Leader(); !led && len(texts) == 0 {
		if needs := n.dataNeeded(peers); needs != "" {
			texts = append(texts, needs)
		}
	}
	for _, p := range peers {
		switch {
		case !p.Up:
		case p.Claim.Forgot != "":
			texts = append(texts, fmt.Sprintf("node %q does not vote: %s", p.ID, p.Claim.Forgot))
		case !p.Claim.Phase.HasData() && n.self.get() != nil && n.self.get().Phase.HasData():
			texts = append(texts, fmt.Sprintf("node %q has no data and does not vote until a leader has taken it back", p.ID))
		}
	}
	for _, c := range n.peers.Callers() {
		if !c.Claim.Phase.HasData() {
			texts = append(texts, fmt.Sprintf("node %q asks to join: run \"asctl cluster add-node %s %s\"", c.Record.ID, c.Record.ID, c.Record.RaftAddress))
		}
	}
	if r := n.raft.Load(); r != nil && n.self.get().Phase.HasData() {
		for _, s := range servers(r) {
			rec := n.machine.View().Node(string(s.ID))
			if s.Suffrage == raft.Voter || rec != nil && rec.Wish == autoscaling.WishNonvoter {
				continue
			}
			text := fmt.Sprintf("node %q does not vote until it has caught up", s.ID)
			if rec != nil && rec.WishReason != "" {
				text = fmt.Sprintf("node %q does not vote: %s", s.ID, rec.WishReason)
			}
			texts = append(texts, fmt.Sprintf("%s; meanwhile the cluster of %d voters may lose %s", text, len(voters), nodes(n.mayLose())))
		}
	}
	return texts
}

func nodes(count int) string {
	if count == 1 {
		return "1 node"
	}
	return fmt.Sprintf("%d nodes", count)
}

// mayLose returns how many more voters may be lost before there is no leader.
func (n *Node) mayLose() int {
	voters := n.voters()
	working := 0
	for id := range voters {
		if n.works(id) {
			working++
		}
	}
	return max(0, working-(len(voters)/2+1))
}
