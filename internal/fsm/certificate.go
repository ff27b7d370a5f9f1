package fsm

import (
	"iter"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

var certificates = flat(
	func(st *state) *table[string, *autoscaling.Certificate] { return &st.certificates },
	func(c *autoscaling.Certificate) key { return key{a: c.ID} },
)

var acmeAccounts = permanent(flat(
	func(st *state) *table[string, *autoscaling.ACMEAccount] { return &st.acmeAccounts },
	func(a *autoscaling.ACMEAccount) key { return key{a: a.Directory} },
))

// Certificate returns a certificate, or nil.
func (r Reader) Certificate(id string) *autoscaling.Certificate {
	c, _ := r.st.certificates.get(id)
	return c
}

// Certificates returns the certificates by id.
func (r Reader) Certificates() iter.Seq[*autoscaling.Certificate] { return certificates.all(r.st) }

func (tx *Tx) PutCertificate(c *autoscaling.Certificate) { tx.put(kindCertificate, c) }

// DeleteCertificate deletes a certificate, if it exists.
func (tx *Tx) DeleteCertificate(id string) { tx.delete(kindCertificate, key{a: id}) }

// ACMEAccount returns the account at a directory, or nil.
func (r Reader) ACMEAccount(directory string) *autoscaling.ACMEAccount {
	a, _ := r.st.acmeAccounts.get(directory)
	return a
}

// ACMEAccounts returns the accounts by directory.
func (r Reader) ACMEAccounts() iter.Seq[*autoscaling.ACMEAccount] { return acmeAccounts.all(r.st) }

// MasterKeysInUse returns the ids of the master keys that seal the SSH key and the keys of certificates.
func (r Reader) MasterKeysInUse() []string {
	ids := map[string]bool{}
	if ssh := r.Cluster().GetSSHKey(); ssh != nil {
		ids[ssh.KeyID] = true
	}
	for c := range r.Certificates() {
		ids[c.Key.KeyID] = true
	}
	delete(ids, "") // not issued yet
	return slices.Sorted(maps.Keys(ids))
}

func (tx *Tx) PutACMEAccount(a *autoscaling.ACMEAccount) { tx.put(kindACMEAccount, a) }
