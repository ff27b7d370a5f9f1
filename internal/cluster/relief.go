package cluster

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/cluster/peer"
)

// relieveAfter is how long a node must have led before it hands over because it runs short of something. It is also the
// least time between two attempts to hand over.
const relieveAfter = 30 * time.Second

// handicap is what makes a node a bad leader. Leadership moves only to a smaller one, so it cannot go in a circle.
type handicap struct {
	lacks   int // see Config.Lacks
	trouble trouble
}

// trouble is the worst condition of a node itself.
type trouble int

const (
	noTrouble trouble = iota
	runsShort
	writerStuck
)

func (h handicap) compare(other handicap) int {
	return cmp.Or(cmp.Compare(h.lacks, other.lacks), cmp.Compare(h.trouble, other.trouble))
}

// handicapOf reads a node's pong. One that does not tell what it lacks is assumed to lack as much as this node.
func handicapOf(s peer.State, ownLacks int) handicap {
	h := handicap{lacks: *cmp.Or(s.Lacks, &ownLacks)}
	switch {
	case s.Has(ConditionWriterStuck):
		h.trouble = writerStuck
	case !s.Room:
		h.trouble = runsShort
	}
	return h
}

// bestLeader returns the node with the smallest handicap, and among those the one with the longest log.
func bestLeader(among []peer.Peer, ownLacks int) peer.Peer {
	return slices.MinFunc(among, func(a, b peer.Peer) int {
		byHandicap := handicapOf(a.State, ownLacks).compare(handicapOf(b.State, ownLacks))
		return cmp.Or(byHandicap, cmp.Compare(b.State.Last, a.State.Last))
	})
}

// relief is a handover that would give the cluster a better leader. The zero value is none.
type relief struct {
	to, why string
	urgent  bool // this node cannot do its work; otherwise it only runs short
}

// findRelief chooses the best voter among those with a smaller handicap than this node.
func (n *Node) findRelief() relief {
	lacks, stuck, low := n.cfg.Lacks(), n.stuckConditions(), n.conditions.all()
	own, why := handicap{lacks: len(lacks)}, ""
	switch {
	case len(stuck) > 0:
		own.trouble, why = writerStuck, stuck[0].Message.String()
	case len(low) > 0:
		own.trouble, why = runsShort, low[0].Message.String()
	}
	of := func(p peer.Peer) handicap { return handicapOf(p.State, own.lacks) }
	voters := n.staying()
	better := slices.DeleteFunc(n.peers.Peers(), func(p peer.Peer) bool {
		mayLead := voters[p.ID] && p.TakesPart()
		return !mayLead || of(p).compare(own) >= 0
	})
	if len(better) == 0 {
		return relief{}
	}
	best := bestLeader(better, own.lacks)
	if of(best).lacks < own.lacks {
		return relief{to: best.ID, why: "this node lacks " + lacks[0], urgent: true}
	}
	return relief{to: best.ID, why: why, urgent: own.trouble == writerStuck}
}

// relieve hands leadership to a voter that can do the work better. Two checks in a row must find one, since the nodes
// notice a common problem at different moments.
func (n *Node) relieve(ctx context.Context) {
	s := n.session.Load()
	if s == nil || !n.leads() {
		return
	}
	r := n.findRelief()
	confirmed := r.to != "" && s.neededRelief
	s.neededRelief = r.to != ""
	tooEarly := !r.urgent && time.Since(s.began) < n.paced(relieveAfter)
	triedLately := time.Since(s.relieved) < n.paced(relieveAfter)
	if !confirmed || tooEarly || triedLately {
		return
	}
	s.relieved = time.Now()
	n.log.Warn("handing leadership over to a node that can work better", "to", r.to, "reason", r.why)
	ctx, cancel := context.WithTimeout(ctx, n.paced(resignTimeout))
	defer cancel()
	if err := n.TransferLeadership(ctx, r.to); err != nil {
		n.log.Warn("leadership was not handed over", "to", r.to, "error", err)
		return
	}
	n.metrics.reliefs.Inc()
}
