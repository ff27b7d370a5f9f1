package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster/peer"
)

// The saved state is the only way back to the older version, so no node migrates a state that it has not saved.

const (
	// saveRetry is the pause before a leader tries again to save the state.
	saveRetry = 2 * time.Second
	// saveFailureLifetime is how long a failure counts. Only a leader saves, so a follower that has been repaired must
	// get leadership again to find that out.
	saveFailureLifetime = 30 * time.Second
)

// saveFailure is the last failed attempt of a node to save an older state.
type saveFailure struct {
	time time.Time
	file string
	err  error
}

// awaitSavedState saves the state once this node may migrate it, and returns the note for the migration's event. After
// each failure it tries to hand leadership over, which ends ctx.
func (n *Node) awaitSavedState(ctx context.Context, log hclog.Logger) (note.Note, error) {
	for {
		if err := n.awaitMigration(ctx, log); err != nil {
			return "", err
		}
		view := n.machine.View()
		if view.Cluster() == nil { // a cluster that is being bootstrapped has nothing to save
			return "", nil
		}
		file, err := n.cfg.SaveOlderState(view, n.AppliedIndex())
		if err == nil {
			n.saveFailure.Store(nil)
			log.Info("the state was saved before its migration", "file", file)
			return note.OlderStateSaved(n.cfg.NodeID, file), nil
		}
		n.saveFailure.Store(&saveFailure{time: time.Now(), file: file, err: err})
		successor := n.successorWithoutSaveFailure()
		log.Error("the state cannot be saved, so this node does not migrate it", "file", file, "error", err, "successor", successor)
		if successor != "" {
			if err := n.handOver(ctx, successor); err != nil {
				log.Warn("leadership was not handed over", "to", successor, "error", err)
			}
		}
		select {
		case <-time.After(n.paced(saveRetry)):
		case <-ctx.Done():
		}
	}
}

// successorWithoutSaveFailure returns an upgraded voter that may be able to save the state. Failing that, it returns an
// older voter, which leads the state as it is, or "".
func (n *Node) successorWithoutSaveFailure() string {
	staying := n.staying()
	able := slices.DeleteFunc(n.peers.Peers(), func(p peer.Peer) bool {
		mayMigrate := staying[p.ID] && p.TakesPart() && p.Record.KnownLevel() >= n.cfg.StateLevel
		return !mayMigrate || p.State.Has(ConditionStateNotSaved)
	})
	if len(able) == 0 {
		return n.observeUpgrade().older
	}
	return bestLeader(able, len(n.cfg.Lacks())).ID
}

// saveConditions returns this node's condition while its failure to save an older state counts.
func (n *Node) saveConditions() []autoscaling.Condition {
	f := n.saveFailure.Load()
	if f == nil || time.Since(f.time) > n.paced(saveFailureLifetime) || n.machine.View().StateLevel().Level >= n.cfg.StateLevel {
		return nil
	}
	return []autoscaling.Condition{condition(ConditionStateNotSaved, "NOT_WRITTEN", time.Time{},
		"node %s does not migrate the state, because it cannot save the earlier one as %s: %v", n.cfg.NodeID, f.file, f.err)}
}
