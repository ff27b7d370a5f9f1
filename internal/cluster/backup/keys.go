package backup

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/trust/secret"
)

// keyName binds a sealed key to its number. No secret of a namespace has such a name.
func keyName(k *autoscaling.InstanceKey) string {
	return "instance key " + strconv.FormatUint(uint64(k.Number), 10)
}

// sealKeys returns the keys for the tokens of instances in the form that may leave the cluster. There are none without a
// master key.
func sealKeys(state fsm.View, master *secret.Keyring) (sealed []*autoscaling.InstanceKey) {
	for k := range state.InstanceKeys() {
		if box, err := master.Seal(keyName(k), k.Secret); err == nil {
			sealed = append(sealed, &autoscaling.InstanceKey{Number: k.Number, Secret: box.Box, CreateTime: k.CreateTime, SealedBy: box.KeyID})
		}
	}
	return sealed
}

// OpenKeys returns the keys for the tokens of instances that a saved state has. An error means that the tokens of its
// instances cannot be checked.
func OpenKeys(saved fsm.View, master *secret.Keyring) (keys []*autoscaling.InstanceKey, err error) {
	for k := range saved.InstanceKeys() {
		opened, err := master.Open(keyName(k), k.SealedBy, k.Secret)
		if err != nil {
			return nil, fmt.Errorf("their key cannot be opened: %w", err)
		}
		keys = append(keys, &autoscaling.InstanceKey{Number: k.Number, Secret: []byte(opened), CreateTime: k.CreateTime})
	}
	for g := range saved.LiveGroups() {
		for i := range saved.InstancesAndJobs(g.UID) {
			if i.TokenKey != 0 && saved.InstanceKey(i.TokenKey) == nil {
				return keys, errNoKey
			}
		}
	}
	return keys, nil
}

var errNoKey = errors.New("the snapshot lacks their key, which is saved only with a master-key, and not by the earliest releases")
