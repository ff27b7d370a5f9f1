package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/sys/beat"
)

const (
	// defaultDiskTimeout is how long one access to the disk may take before the
	// node mutes.
	defaultDiskTimeout = 3 * time.Second
	// suspicious is how long an access takes before the other nodes are asked to
	// check their disks.
	suspicious = 500 * time.Millisecond
	// evidence is for how long a successful write proves that a disk works.
	// probeEvery is how often a node writes for that purpose while another node
	// suspects its own disk.
	evidence   = 2 * time.Second
	probeEvery = 500 * time.Millisecond
)

// probeKey is the key that a node writes to find out whether its disk works.
var probeKey = []byte("probe")

// mute records whether this node takes part in Raft. A node that cannot write is
// of no use to the others and must not keep them from electing another leader.
// While it is muted, it neither sends nor accepts messages of Raft, and its pongs
// report that it cannot write, which the others treat as if its process were
// gone.
type mute struct {
	mu      sync.Mutex
	reason  string // empty: it takes part
	since   time.Time
	on      chan struct{} // closed while it is muted
	changed chan struct{} // capacity 1: signalled when that changes
}

func newMute() *mute { return &mute{on: make(chan struct{}), changed: make(chan struct{}, 1)} }

// begins returns a channel that is closed when the node mutes. After each mute
// there is a new channel.
func (m *mute) begins() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.on
}

// why returns why the node is muted, and since when. An empty reason means that
// it is not muted.
func (m *mute) why() (reason string, since time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.reason, m.since
}

// set mutes the node for the reason, or ends the mute if reason is empty. It
// reports whether the node was muted or unmuted by that.
func (m *mute) set(reason string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	news := (m.reason == "") != (reason == "")
	m.reason = reason
	if !news {
		return false
	}
	if reason != "" {
		m.since = time.Now()
		close(m.on)
	} else {
		m.on = make(chan struct{})
	}
	select {
	case m.changed <- struct{}{}:
	default:
	}
	return true
}

// stopSpeaking mutes the node. It does not access the disk.
func (n *Node) stopSpeaking(reason string) {
	if n.mute.set(reason) {
		n.metrics.mutes.Inc()
		n.log.Error("this node takes no part in the cluster until it can write again", "node", n.cfg.NodeID, "error", reason)
	}
	if s := n.stream.Load(); s != nil {
		s.setSilent(true)
	}
}

// speakAgain ends the mute, unless the node's state is wrong.
func (n *Node) speakAgain() {
	if n.odd.Load() {
		return
	}
	if s := n.stream.Load(); s != nil {
		s.setSilent(false)
	}
	if n.mute.set("") {
		n.log.Info("this node can write again and takes part in the cluster", "node", n.cfg.NodeID)
	}
}

// muted reports whether the node takes no part in Raft.
func (n *Node) muted() bool {
	reason, _ := n.mute.why()
	return reason != ""
}

// watchDisk mutes the node while an access to its disk does not return, until
// done is closed. After ctx has ended, it does so even if the others cannot
// write, so that stopping the node does not wait for Raft on a disk that hangs.
func (n *Node) watchDisk(ctx context.Context, storage *Storage, done <-chan struct{}) {
	var probed time.Time
	probing := make(chan struct{}, 1)
	hung := false // at the look before
	for {
		select {
		case <-beat.Next(n.paced(250 * time.Millisecond)):
		case <-done:
			select {
			case probing <- struct{}{}: // nothing is under way
			case <-time.After(time.Second):
			}
			return
		}
		what, since := n.disk.hanging()
		// If this process was stopped and goes on, an access under way gets until the next look to return.
		late := since >= n.paced(n.cfg.DiskTimeout)
		hangs := late && hung
		hung = late
		switch {
		case n.disk.broken() != nil: // muted for good, until the disk is opened again
		case !late && n.muted() && ctx.Err() == nil:
			n.speakAgain()
		case hangs && (n.muted() || ctx.Err() != nil || n.othersCanWrite()):
			n.stopSpeaking(fmt.Sprintf("the disk does not answer: %q has taken %s so far", what, since.Round(time.Second)))
		}
		if n.asked() && time.Since(probed) >= n.paced(probeEvery) {
			select {
			case probing <- struct{}{}:
				probed = time.Now()
				go func() { // ends when the write returns
					_ = storage.Stable.Set(probeKey, []byte{1}) // the result is noted by the watch
					<-probing
				}()
			default: // the last one has not returned
			}
		}
	}
}

// asked reports whether another node wants to know whether this one's disk works.
func (n *Node) asked() bool {
	for _, p := range n.peers.Peers() {
		if p.Up && p.State.Suspects {
			return true
		}
	}
	return false
}

// othersCanWrite reports whether the other nodes with disks that are proved to
// work make a majority without this one. If all disks hang at once, as on one
// host, muting would gain nothing, and waiting may.
func (n *Node) othersCanWrite() bool {
	r := n.raft.Load()
	if r == nil {
		return false
	}
	working := 0
	voters := 0
	for _, s := range servers(r) {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if p, ok := n.peers.Peer(string(s.ID)); ok && p.Up && p.State.Writes && p.State.Mute == "" {
			working++
		}
	}
	return working > voters/2
}

// errDiskHangs reports that the node ended while an access to its disk had not
// returned.
var errDiskHangs = errors.New("the disk does not answer; the node ended without waiting for it")

// waitUnlessMuted waits for Raft to end, unless an access to the disk takes
// longer than it may.
func (n *Node) waitUnlessMuted(f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	tick := time.NewTicker(n.paced(100 * time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-tick.C:
			if what, since := n.disk.hanging(); since >= n.paced(n.cfg.DiskTimeout) {
				return fmt.Errorf("%w: %q has taken %s so far", errDiskHangs, what, since.Round(time.Second))
			}
		}
	}
}

// await returns the future's error, or errStopped if over is closed first: while
// Raft waits for its disk, it completes no future.
func await(f raft.Future, over <-chan struct{}) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		return err
	case <-over:
		return errStopped
	}
}
