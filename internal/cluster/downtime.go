package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/beat"
)

const (
	// minDowntime is the shortest time without a leader that postpones deadlines. A failover takes less.
	minDowntime = 5 * time.Second
	// stampEvery is how often a leader checks the age of the newest stamp, which so stays below twice as much.
	stampEvery = 5 * time.Second
	// postponeBatch is how many records one function of the writer postpones.
	postponeBatch = 1000
)

// noteLeader records the time if the cluster accepts writes.
func (n *Node) noteLeader() {
	if n.CaughtUp() && n.leaderProblem() == "" {
		n.ledAt.Store(int64(n.Now().Add(-n.sinceLeader())))
		n.handingOverSince.Store(nil)
	}
}

// lastLed returns when the cluster last had a leader. It must be read before the term's first entry replaces the stamp.
func (n *Node) lastLed() autoscaling.Time {
	return max(n.machine.View().Stamp(), autoscaling.Time(n.ledAt.Load()))
}

// discountDowntime postpones deadlines by the time for which the cluster has had no leader. It runs before the term's first
// request and decision.
func (n *Node) discountDowntime(ctx context.Context, s *session, lastLed autoscaling.Time) error {
	view := n.machine.View()
	down := n.Now().Sub(lastLed)
	if n.cfg.Postpone == nil || down < n.paced(minDowntime) {
		return nil
	}
	changes := slices.Collect(n.cfg.Postpone(view.Reader, down))
	if len(changes) > 0 {
		n.log.Info("postponing deadlines by the time without a leader", "term", s.term, "by", down.Round(time.Second), "records", len(changes))
	}
	for batch := range slices.Chunk(changes, postponeBatch) {
		err := s.writer.do(ctx, requests, func(tx *fsm.Tx) error {
			for _, change := range batch {
				change(tx)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// keepStamp keeps the newest stamp recent while there are deadlines to postpone, until ctx ends. After a restart of all
// nodes, only the stamp tells when the cluster last had a leader.
func (n *Node) keepStamp(ctx context.Context, s *session) {
	var checked autoscaling.Time // the stamp of the last state that was checked
	for n.cfg.Postpone != nil {
		select {
		case <-beat.Next(n.paced(stampEvery)):
		case <-ctx.Done():
			return
		}
		view := n.machine.View()
		if view.Stamp() == checked || n.Now().Sub(view.Stamp()) < n.paced(stampEvery) {
			continue
		}
		checked = view.Stamp()
		for range n.cfg.Postpone(view.Reader, 0) {
			if s.writer.do(ctx, background, n.restamp) != nil {
				checked = 0
			}
			break
		}
	}
}

// restamp changes nothing but the stamp. A function that writes no record would propose no entry.
func (n *Node) restamp(tx *fsm.Tx) error {
	if own := tx.Node(n.cfg.NodeID); own != nil {
		same := *own
		tx.PutNode(&same)
	}
	return nil
}
