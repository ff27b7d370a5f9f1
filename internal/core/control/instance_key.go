package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// RotateInstanceKeyRequest has the secret of a new key for the tokens of instances.
type RotateInstanceKeyRequest struct {
	Secret []byte
}

// RotateInstanceKey records a key for the instances that are launched from now on. It forgets keys
// that no instance uses.
func (o Operations) RotateInstanceKey(tx *fsm.Tx, req RotateInstanceKeyRequest) error {
	newest, used := tx.NewestInstanceKey(), map[uint32]bool{}
	for g := range tx.LiveGroups() {
		for i := range tx.InstancesAndJobs(g.UID) {
			used[i.TokenKey] = true
		}
	}
	for k := range tx.InstanceKeys() {
		if !used[k.Number] {
			tx.DeleteInstanceKey(k.Number)
		}
	}
	if err := checkLimit("keys of existing instances", tx.InstanceKeys(), autoscaling.MaxInstanceKeys); err != nil {
		return err
	}
	tx.PutInstanceKey(&autoscaling.InstanceKey{Number: newest + 1, Secret: req.Secret, CreateTime: tx.Now()})
	return nil
}
