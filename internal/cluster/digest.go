package cluster

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/throttle"
)

// defaultDigestEvery is how often a leader asks for digests.
const defaultDigestEvery = 10 * time.Minute

// digests has what this node knows about its own state, to be compared with the
// digests of other nodes.
type digests struct {
	wake chan struct{} // capacity 1: there is a captured state

	mu       sync.Mutex
	captured *captured    // the newest one without a digest being taken
	own      *peer.Digest // the newest one
	differs  string       // how the nodes' states differ, in a sentence; empty: they do not
}

// captured is the state at an index of the log.
type captured struct {
	index uint64
	state fsm.View
}

// capture keeps the state at a mark, in constant time. It replaces an earlier
// state that no digest has been begun for, because a node that starts passes many
// marks.
func (d *digests) capture(index uint64, state fsm.View) {
	d.mu.Lock()
	d.captured = &captured{index: index, state: state}
	d.mu.Unlock()
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

func (d *digests) take() *captured {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.captured
	d.captured = nil
	return c
}

func (d *digests) set(own *peer.Digest) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.own = own
}

// newest returns the newest digest, or nil before the first.
func (d *digests) newest() *peer.Digest {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.own
}

// reset clears everything, because the node starts with another state.
func (d *digests) reset() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.captured, d.own, d.differs = nil, nil, ""
}

// differ stores how the states differ, "" if they do not, and reports whether
// that has changed.
func (d *digests) differ(text string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	news := d.differs != text
	d.differs = text
	return news
}

func (d *digests) difference() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.differs
}

// askDigests writes a mark to the log from time to time while this node leads.
// Each node takes a digest of its state at the mark.
func (n *Node) askDigests(ctx context.Context, s *session) {
	wait := n.cfg.DigestEvery / 10 // so that leaders of short terms ask, too
	for {
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
		wait = n.cfg.DigestEvery
		if len(n.voters()) < 2 {
			continue // there is nothing to compare with
		}
		if err := await(n.raft.Load().Apply(fsm.DigestMark(), 0), s.muted); err != nil && ctx.Err() == nil {
			n.log.Debug("no digests are taken this time", "error", err)
			continue
		}
		s.writer.tell() // or the others would apply the mark only with the next entry
	}
}

// takeDigests takes a digest of each state that was captured, one at a time,
// until ctx ends.
func (n *Node) takeDigests(ctx context.Context) {
	for {
		select {
		case <-n.digests.wake:
		case <-ctx.Done():
			return
		}
		c := n.digests.take()
		if c == nil {
			continue
		}
		sum := sha256.New()
		rest := throttle.NewWriter(ctx, io.Discard) // behind sum, so that hashing counts as work
		if err := c.state.Encode(io.MultiWriter(sum, rest)); err != nil {
			if ctx.Err() == nil {
				n.log.Warn("no digest of this node's state could be taken", "index", c.index, "error", err)
			}
			continue
		}
		n.digests.set(&peer.Digest{Index: c.index, Sum: sum.Sum(nil), Build: n.build()})
		n.metrics.digests.Inc()
	}
}

// compareDigests compares this node's digest with those of the other nodes, and
// ends the node if a majority has another state.
func (n *Node) compareDigests() {
	own := n.digests.newest()
	if own == nil || n.odd.Load() {
		return
	}
	known := map[string]peer.Digest{n.cfg.NodeID: *own}
	for _, p := range n.peers.Peers() {
		if p.Up && p.Claim.Open && p.State.Mute == "" && p.State.Digest != nil {
			known[p.ID] = *p.State.Digest
		}
	}
	odd, text := compareStates(n.cfg.NodeID, known, n.voters())
	if n.digests.differ(text) && text != "" {
		n.log.Error("the states of the nodes differ", "node", n.cfg.NodeID, "error", text)
	}
	if odd {
		n.endOdd(text)
	}
}

// endOdd ends this node because its state is wrong. From now on it takes no part
// in anything, and a leader neither writes nor hands over first. The data on the
// disk stays, and the next start does not use it.
func (n *Node) endOdd(why string) {
	n.odd.Store(true)
	n.mute.set(why)
	if s := n.stream.Load(); s != nil {
		s.setSilent(true)
	}
	err := n.self.change(func(id *identity) error { id.Differs = why; return nil })
	n.fail(&StateDiffersError{Why: why, Cause: err})
}

// StateDiffersError reports that the node ended because its state differs from
// that of a majority.
type StateDiffersError struct {
	Why   string
	Cause error // why the finding could not be stored for the next start; nil: it was
}

func (e *StateDiffersError) Error() string {
	if e.Cause != nil {
		return fmt.Sprintf("%s; the node ends; this could not be noted in the data directory: %v; "+
			"before the node is started again, move its data directory away", e.Why, e.Cause)
	}
	return e.Why + "; the node ends; test the memory of this machine before you start it again: " +
		"the node then sets its data aside and takes that of the others"
}

func (e *StateDiffersError) Unwrap() error { return e.Cause }

// awaitReplacement waits until another node has led without this one for a while,
// and then returns a forgotError so that the data is set aside. Until then the
// data may be the last copy of an acknowledged write.
func (n *Node) awaitReplacement(ctx context.Context, why string) error {
	n.self.convict(why)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		n.findCluster(ctx)
		if n.withoutUs.steady(n.peers.Peers(), n.paced(leaseOver)) {
			return &forgotError{why: why}
		}
		select {
		case <-tick.C:
		case err := <-n.failed:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
