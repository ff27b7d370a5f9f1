package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var secrets = flat(
	func(st *state) *table[string, *autoscaling.Secret] { return &st.secrets },
	func(s *autoscaling.Secret) key { return key{a: s.Namespace, b: s.ID} },
)

// Secret returns a secret, or nil.
func (r Reader) Secret(namespace, id string) *autoscaling.Secret {
	s, _ := r.st.secrets.get(name(namespace, id))
	return s
}

// Secrets returns the secrets of a namespace by id, or all of them by namespace and id if the namespace is empty.
func (r Reader) Secrets(namespace string) iter.Seq[*autoscaling.Secret] {
	return values(withPrefix(&r.st.secrets, r.st.mutable, prefix(namespace)))
}

func (tx *Tx) PutSecret(s *autoscaling.Secret) { tx.put(kindSecret, s) }

// DeleteSecret deletes a secret, if it exists.
func (tx *Tx) DeleteSecret(namespace, id string) { tx.delete(kindSecret, key{a: namespace, b: id}) }
