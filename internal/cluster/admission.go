package cluster

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/fsm"
)

// recordDirectory writes the directory of a node that was there when the cluster
// was founded, or when its data was taken over from an earlier version.
func (k *keeper) recordDirectory(ctx context.Context, of peer.Identity, firstCertificate int64) error {
	if r := k.node.machine.View().Node(of.Node); r != nil && r.Directory != "" {
		return nil
	}
	return k.node.Do(ctx, func(tx *fsm.Tx) error {
		r := recordOf(tx, of.Node)
		if r.Directory == "" {
			r.Directory = of.Directory
			r.OldestCertificate = firstCertificate
			if r.Wish == "" {
				r.Wish = autoscaling.WishVoter
			}
			tx.PutNode(&r)
		}
		return nil
	})
}

func recordOf(tx *fsm.Tx, id string) autoscaling.Node {
	if have := tx.Node(id); have != nil {
		return *have
	}
	return autoscaling.Node{ID: id}
}

// admit admits a node that has no data.
func (k *keeper) admit(ctx context.Context, s raft.Server, p peer.Peer, record *autoscaling.Node) error {
	n := k.node
	r := n.raft.Load()
	term := r.CurrentTerm()
	if s.Suffrage == raft.Voter {
		n.log.Warn("a node lost its data: it does not vote until it has caught up", "node", p.ID, "directory", p.Identity.Directory)
		// prevIndex stays 0: Raft does not report the latest index, and no other part
		// changes the configuration.
		if err := await(r.DemoteVoter(s.ID, 0, catchUp), n.mute.begins()); err != nil {
			return fmt.Errorf("demote: %w", err)
		}
	}
	if record == nil || record.Directory != p.Identity.Directory {
		index := r.CommitIndex()
		if err := n.Do(ctx, func(tx *fsm.Tx) error { admitDirectory(tx, p, index); return nil }); err != nil {
			return fmt.Errorf("admit: %w", err)
		}
		record = n.machine.View().Node(p.ID)
	}
	own := n.identity()
	return n.peers.Admit(ctx, p.ID, &peer.Admission{
		Identity: peer.Identity{Cluster: own.Cluster, Lineage: own.Lineage, Node: p.ID, Directory: record.Directory},
		Index:    record.Admitted, Term: term,
	})
}

// admitDirectory records that a node may take part with a directory. A node that was
// demoted stays so.
func admitDirectory(tx *fsm.Tx, p peer.Peer, index uint64) {
	id := p.Identity
	r := recordOf(tx, id.Node)
	r.Directory, r.Admitted = id.Directory, index
	r.OldestCertificate = max(r.OldestCertificate, p.Claim.FirstCertificate)
	message := note.NodeJoined(id.Node, index)
	if r.WishReason != note.NodeIsNew() {
		r.WishReason, message = note.DataWasLost(), note.NodeLostData(id.Node, index)
	}
	if r.Wish == "" {
		r.Wish = autoscaling.WishVoter
	}
	tx.PutNode(&r)
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventNodeChanged, Subject: id.Node, Message: message,
		Details: autoscaling.NewDetails("directory", id.Directory),
	})
}
