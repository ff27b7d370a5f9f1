package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/fsm"
)

// This file migrates the replicated state to a new level (format version) in a rolling upgrade. Nodes of the older version
// cannot follow a migrated state, so an upgraded node that is elected hands leadership back while an older voter can lead.

const (
	// olderVoterTimeout is how long a node tries to hand an older state over before it migrates the state instead.
	olderVoterTimeout = 10 * time.Second
	// upgradeRetry is the pause between two decisions about an older state.
	upgradeRetry = 50 * time.Millisecond
)

// upgrade is what a node that was elected with an older state knows about the voters.
type upgrade struct {
	// hasMajority is set if the upgraded voters that take part are a majority of all voters.
	hasMajority bool
	// older is the best older voter that takes part and stays a voter, or "".
	older string
	// isOlderWorse is set if that voter would be a worse leader than this node: it has a greater handicap.
	isOlderWorse bool
	// waited is the time since the first handover that has not led to a working leader.
	waited time.Duration
}

// upgradeStep is what such a node does next. With neither field set, it waits.
type upgradeStep struct {
	migrates bool
	handsTo  string
	why      string
}

// next decides whether to migrate, hand over or wait. It never migrates until the upgraded voters are a majority, because
// older voters stop at the migration. Until then, even a worse leader is better than none.
func (u upgrade) next(timeout time.Duration) upgradeStep {
	switch {
	case !u.hasMajority && u.older == "":
		return upgradeStep{why: "no older voter can take over, and the upgraded voters that work are no majority"}
	case !u.hasMajority:
		return upgradeStep{handsTo: u.older, why: "the upgraded voters that work are no majority"}
	case u.older == "":
		return upgradeStep{migrates: true, why: "no older voter can take over"}
	case u.isOlderWorse:
		return upgradeStep{migrates: true, why: "the older voters would be worse leaders"}
	case u.waited >= timeout:
		return upgradeStep{migrates: true, why: "no older voter has taken over in time"}
	}
	return upgradeStep{handsTo: u.older, why: "an older voter can still lead"}
}

// observeUpgrade goes by the versions that the nodes report now: the state's records of them may be outdated.
func (n *Node) observeUpgrade() upgrade {
	voters := n.voters()
	staying := n.staying()
	stateLevel := n.machine.View().StateLevel().Level
	upgraded := 1 // this node
	var older []peer.Peer
	for _, p := range n.peers.Peers() {
		switch level := p.Record.KnownLevel(); {
		case !voters[p.ID], !p.TakesPart():
		case level >= n.cfg.StateLevel:
			upgraded++
		case level >= stateLevel && staying[p.ID]:
			older = append(older, p)
		}
	}
	u := upgrade{hasMajority: upgraded > len(voters)/2}
	if since := n.handingOverSince.Load(); since != nil {
		u.waited = time.Since(*since)
	}
	if len(older) == 0 {
		return u
	}
	ownLacks := len(n.cfg.Lacks())
	best := bestLeader(older, ownLacks)
	theirs := handicapOf(best.State, ownLacks)
	u.older = best.ID
	u.isOlderWorse = theirs.compare(handicapOf(n.state(), theirs.lacks)) > 0
	return u
}

// migrate returns nil when the state has this node's level. With an older state, it either hands leadership over, so that
// ctx ends, or saves the state and raises the level. That entry is the first that the term writes.
func (n *Node) migrate(ctx context.Context, s *session, log hclog.Logger) error {
	if n.machine.View().StateLevel().Level >= n.cfg.StateLevel {
		return nil
	}
	saved, err := n.awaitSavedState(ctx, log)
	if err != nil {
		return err
	}
	if err := n.awaitMigration(ctx, log); err != nil { // saving a large state takes long enough for a voter to fail
		return err
	}
	err = s.writer.do(ctx, requests, func(tx *fsm.Tx) error {
		tx.RaiseStateLevel(n.cfg.StateLevel, n.cfg.Record.Version)
		if c := tx.Cluster(); c != nil {
			message := note.StateMigrated(n.cfg.StateLevel, n.cfg.Record.Version, saved)
			tx.Emit(autoscaling.Event{Type: autoscaling.EventNodeChanged, Subject: c.Name, Message: message})
		}
		return nil
	})
	if err == nil && saved != "" {
		log.Info("the state was migrated: nodes of earlier versions cannot take part any more", "level", n.cfg.StateLevel)
	}
	return err
}

// awaitMigration tries to pass leadership to an older voter, until this node may migrate or ctx ends.
func (n *Node) awaitMigration(ctx context.Context, log hclog.Logger) error {
	var last upgradeStep
	for ctx.Err() == nil {
		step := n.observeUpgrade().next(n.paced(olderVoterTimeout))
		if step != last && n.machine.View().Cluster() != nil {
			log.Info("this node was elected with an older state", "migrates", step.migrates, "successor", step.handsTo, "reason", step.why)
		}
		last = step
		var err error
		switch {
		case step.migrates:
			return nil
		case step.handsTo != "":
			n.handingOverSince.CompareAndSwap(nil, new(time.Now()))
			err = n.handOver(ctx, step.handsTo)
		default:
			err = n.retireOthers(ctx)
		}
		if err != nil {
			log.Debug("the older state has no leader yet", "error", err)
		}
		select {
		case <-time.After(n.paced(upgradeRetry)):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// retireOthers carries out the removals and demotions that an older leader has recorded, which changes Raft's
// configuration and not the state. Otherwise a cluster of two could not lose its older voter: that one hands over in order
// to leave, and the other one is no majority.
func (n *Node) retireOthers(ctx context.Context) error {
	var errs []error
	for _, s := range servers(n.raft.Load()) {
		record := n.machine.View().Node(string(s.ID))
		if leaves(s, record) && record.ID != n.cfg.NodeID {
			errs = append(errs, n.retire(ctx, s, record))
		}
	}
	return errors.Join(errs...)
}
