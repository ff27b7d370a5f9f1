package server

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// makeInstanceKey makes the first key for the tokens of instances, unless the cluster has one. It runs on the leader
// until there is a key or ctx ends.
func (n *Node) makeInstanceKey(ctx context.Context) {
	secret := make([]byte, autoscaling.InstanceSecretBytes)
	_, _ = rand.Read(secret) // never fails
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		err := n.cluster.Do(ctx, func(tx *fsm.Tx) error {
			if tx.NewestInstanceKey() != 0 {
				return nil
			}
			return control.Operations{}.RotateInstanceKey(tx, control.RotateInstanceKeyRequest{Secret: secret})
		})
		if err == nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			n.log.Warn("the key for the tokens of instances cannot be recorded: will retry", "error", err)
		}
	}
}
