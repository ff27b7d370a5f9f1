package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/beat"
)

// replayAfter is how long a node that starts waits for a leader before it replays its log.
const replayAfter = 3 * time.Second

// storedState is the state after the last entry in this node's log, committed or not. Raft applies nothing beyond the
// snapshot until a leader says what is committed. Nothing may act on this state: it only serves stale reads.
type storedState struct {
	view  fsm.View
	index uint64
}

// LastKnown returns the newest state that this node has, and its index: the applied state, unless the node has found no
// leader since it started. complete is false if the state may lack changes that the node knew before it started.
func (n *Node) LastKnown() (view fsm.View, index uint64, complete bool) {
	if s, r := n.storedState(), n.raft.Load(); s != nil && r != nil {
		return s.view, s.index, r.LastIndex() == s.index
	}
	complete, index = n.readiness.look(n), n.AppliedIndex() // read first: the state may be newer
	return n.machine.View(), index, complete
}

// LastKnownTime is Now for the state that LastKnown returns. Until a node has caught up, Now counts from its snapshot.
func (n *Node) LastKnownTime() autoscaling.Time {
	if s := n.storedState(); s != nil {
		return max(n.Now(), s.view.Stamp(), autoscaling.TimeOf(n.cfg.Clock()))
	}
	return n.Now()
}

// lastKnownView returns the state of LastKnown.
func (n *Node) lastKnownView() fsm.View {
	if s := n.storedState(); s != nil {
		return s.view
	}
	return n.machine.View()
}

// storedState returns nil if there is none, or if it must not be used any more.
func (n *Node) storedState() *storedState {
	if s := n.replayed.Load(); s != nil && !n.readiness.caughtUp() && n.self.convicted() == "" {
		return s
	}
	return nil
}

// keepStoredState replays the log while there is no leader, again if entries have arrived meanwhile. It ends with ctx, or
// when the node has caught up.
func (n *Node) keepStoredState(ctx context.Context, r *raft.Raft, storage *Storage) {
	defer n.replayed.Store(nil)
	needless := func() bool {
		_, led := n.Leader()
		return led || ctx.Err() != nil
	}
	began, tried := time.Now(), uint64(0)
	for !n.readiness.caughtUp() {
		if last := r.LastIndex(); last != tried && time.Since(began) >= n.paced(replayAfter) && !needless() {
			stopped := false
			m, err := replay(storage, func(fsm.View) bool { stopped = needless(); return stopped })
			switch {
			case stopped:
			case err != nil:
				tried = last
				n.log.Warn("the log cannot be replayed without a leader", "error", err)
			default:
				tried = last
				n.replayed.Store(&storedState{view: m.View(), index: last})
				n.log.Info("no leader: stale reads are served from this node's log", "index", last)
			}
		}
		select {
		case <-beat.Next(n.paced(time.Second)):
		case <-ctx.Done():
			return
		}
	}
}
