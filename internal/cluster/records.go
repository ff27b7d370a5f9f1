package cluster

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/beat"
)

// keepRecords writes the records that the nodes report about themselves into the
// state when they have changed. It is part of the leader's work.
func (n *Node) keepRecords(ctx context.Context) {
	changed, stop := n.peers.Watch()
	defer stop()
	for {
		for _, p := range n.peers.Peers() {
			have := n.machine.View().Node(p.ID)
			if !p.Known || sameRecord(have, p.Record) || have != nil && have.Wish == autoscaling.WishRemoved {
				continue
			}
			err := n.Do(ctx, func(tx *fsm.Tx) error { putRecord(tx, p.Record); return nil })
			if err != nil && ctx.Err() == nil {
				n.log.Warn("could not write a node's record; trying again", "node", p.ID, "error", err)
			}
		}
		select {
		case <-changed:
		case <-beat.Next(time.Second):
		case <-ctx.Done():
			return
		}
	}
}

func putRecord(tx *fsm.Tx, record autoscaling.Node) {
	have := tx.Node(record.ID)
	if sameRecord(have, record) || have != nil && have.Wish == autoscaling.WishRemoved {
		return
	}
	if have != nil {
		record.Directory, record.Admitted, record.Wish, record.WishReason = have.Directory, have.Admitted, have.Wish, have.WishReason
		record.OldestCertificate = have.OldestCertificate
	}
	record.UpdateTime = tx.Now()
	tx.PutNode(&record)
	tx.Emit(autoscaling.Event{
		Type: autoscaling.EventNodeChanged, Subject: record.ID,
		Message: note.NodeTells(record.ID, record.Version),
	})
}

func sameRecord(have *autoscaling.Node, told autoscaling.Node) bool {
	if have == nil {
		return false
	}
	return have.Told() == told.Told()
}
