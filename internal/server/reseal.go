package server

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/beat"
	"github.com/asctl/as/internal/trust/secret"
)

// resealKeys runs on the leader. It keeps the SSH key and the keys of certificates sealed with the current master key:
// nobody could set them again before the old one is removed.
func (n *Node) resealKeys(ctx context.Context) {
	for { // ends with ctx
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(time.Second):
		}
		ids := n.keys.IDs()
		if len(ids) < 2 || !n.cluster.MajorityHasKey(ids[0]) {
			continue
		}
		for _, change := range resealed(n.cluster.View().Reader, &n.keys.Keyring, ids[0]) {
			_ = n.cluster.Do(ctx, func(tx *fsm.Tx) error { change(tx); return nil }) // the next pass is the retry
		}
	}
}

// resealed returns a change for each record whose key another master key than the current one opens. A change does
// nothing if its record has another key by then.
func resealed(r fsm.Reader, keys *secret.Keyring, current string) (changes []func(*fsm.Tx)) {
	reseal := func(name, keyID string, box []byte, store func(*fsm.Tx, autoscaling.CertificateKey)) {
		if keyID == current {
			return
		}
		if plain, err := keys.Open(name, keyID, box); err == nil { // the check of the master keys reports the others
			if sealed, err := keys.Only(current).Seal(name, []byte(plain)); err == nil {
				key := autoscaling.CertificateKey{KeyID: sealed.KeyID, Sealed: sealed.Box}
				changes = append(changes, func(tx *fsm.Tx) { store(tx, key) })
			}
		}
	}
	if was := r.Cluster().GetSSHKey(); was != nil {
		reseal(was.Public, was.KeyID, was.Sealed, func(tx *fsm.Tx, key autoscaling.CertificateKey) {
			if c := *tx.Cluster(); c.SSHKey != nil && c.SSHKey.Public == was.Public {
				c.SSHKey = &autoscaling.SSHKey{Public: was.Public, Sealed: key.Sealed, KeyID: key.KeyID}
				tx.PutCluster(&c)
			}
		})
	}
	for was := range r.ACMEAccounts() {
		reseal(was.Directory, was.Key.KeyID, was.Key.Sealed, func(tx *fsm.Tx, key autoscaling.CertificateKey) {
			if a := tx.ACMEAccount(was.Directory); a != nil && slices.Equal(a.Key.Sealed, was.Key.Sealed) {
				tx.PutACMEAccount(&autoscaling.ACMEAccount{Directory: was.Directory, Key: key, Orders: a.Orders})
			}
		})
	}
	for was := range r.Certificates() {
		reseal(was.Resource(), was.Key.KeyID, was.Key.Sealed, func(tx *fsm.Tx, key autoscaling.CertificateKey) {
			if c := tx.Certificate(was.ID); c != nil && slices.Equal(c.Key.Sealed, was.Key.Sealed) {
				next := *c
				next.Key = key
				tx.PutCertificate(&next)
			}
		})
	}
	return changes
}
