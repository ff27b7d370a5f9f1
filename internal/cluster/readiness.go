package cluster

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/cluster/peer"
)

// readiness tracks whether this node has applied what was committed when it
// started.
type readiness struct {
	mu     sync.Mutex
	known  bool   // a leader has reported what was committed
	target uint64 // index

	// done is set once it has been applied. It needs no lock to be read, because look asks for the leader's record while it
	// holds the lock, and that lookup asks whether the node has caught up.
	done atomic.Bool
}

// reset clears it for another start.
func (r *readiness) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known, r.target = false, 0
	r.done.Store(false)
}

// look updates it with what is known now, and returns the same as caughtUp.
func (r *readiness) look(n *Node) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done.Load() {
		return true
	}
	if !r.known {
		r.target, r.known = n.committed()
	}
	r.done.Store(r.known && n.AppliedIndex() >= r.target)
	return r.done.Load()
}

// caughtUp reports whether what was committed when the node started is applied.
func (r *readiness) caughtUp() bool { return r.done.Load() }

// committed returns the leader's commit index, if it is known.
func (n *Node) committed() (uint64, bool) {
	if r := n.raft.Load(); r != nil && n.leads() {
		return r.CommitIndex(), true
	}
	if l, ok := n.Leader(); ok {
		if p, ok := n.peers.Peer(l.ID); ok && p.Up && p.State.Leads {
			return p.State.Commit, true
		}
	}
	return 0, false
}

// Check is one part of what a node needs to serve.
type Check struct {
	Name    string
	Problem string // empty: there is none
}

// Ready reports whether the node can serve: its disk works, it reaches a leader
// that accepts writes, it has applied what was committed when it started, and it
// keeps up. If it cannot, the reasons say what is missing.
func (n *Node) Ready() (bool, []string) {
	var reasons []string
	for _, c := range n.Checks() {
		if c.Problem != "" {
			reasons = append(reasons, c.Problem)
		}
	}
	return len(reasons) == 0, reasons
}

// Checks returns the parts of Ready, each evaluated now.
func (n *Node) Checks() []Check {
	place := n.place() // read once: if it changed in between, each check could leave the problem to the other
	return []Check{
		{"vote", strings.Join(place, "; ")}, {"leader", n.leaderProblemBeside(place)}, {"lag", n.lagProblem()},
		{"disk", n.diskProblem()}, {"writer", n.writerProblem()},
	}
}

func (n *Node) leaderProblem() string { return n.leaderProblemBeside(n.place()) }

// leaderProblemBeside leaves out what place, the problems of the vote check, already says.
func (n *Node) leaderProblemBeside(place []string) string {
	if n.raft.Load() == nil && !n.muted() {
		if len(place) > 0 {
			return "" // the vote check says why
		}
		return "the node is starting"
	}
	l, known := n.Leader()
	switch {
	case n.muted():
		return "this node takes no part in the cluster"
	case !known:
		return n.describeNoLeader(len(place) == 0)
	case l.ID == n.cfg.NodeID && !n.leads():
		return "this node leads but does not accept writes yet"
	case l.ID != n.cfg.NodeID:
		p, _ := n.peers.Peer(l.ID)
		switch {
		case !p.Up:
			return fmt.Sprintf("the leader %s cannot be reached%s", l.ID, peer.DescribeFailures(p))
		case !p.State.Leads:
			return fmt.Sprintf("the leader %s does not accept writes yet", l.ID)
		}
	}
	return ""
}

// lagProblem compares the applied entries with what was committed when the node
// started and, once that is applied, with what is committed now.
func (n *Node) lagProblem() string {
	if r := n.raft.Load(); r == nil {
		return ""
	}
	n.readiness.look(n)
	r := &n.readiness
	r.mu.Lock()
	known, done, target := r.known, r.done.Load(), r.target
	r.mu.Unlock()
	switch {
	case known && !done:
		return fmt.Sprintf("catching up: %d of %d entries are applied", n.AppliedIndex(), target)
	case !done && n.leaderProblem() == "":
		return "how much there is to catch up with is not known yet"
	case !done:
		return ""
	}
	if commit, known := n.committed(); known {
		if ok, how := n.follows(n.AppliedIndex(), commit); !ok {
			return "this node does not keep up: " + how
		}
	}
	return ""
}

func (n *Node) diskProblem() string {
	if reason, _ := n.mute.why(); reason != "" {
		return reason
	}
	if what, since := n.disk.hanging(); since >= n.paced(n.cfg.DiskTimeout) {
		return fmt.Sprintf("the disk does not answer: %q has taken %s so far", what, since.Round(time.Second))
	}
	return ""
}
