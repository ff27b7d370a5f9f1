package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// NamedGroups returns the groups of the namespace that have service names and are not DELETED, by id. An empty
// namespace means all namespaces.
func (r Reader) NamedGroups(namespace string) iter.Seq[*autoscaling.Group] {
	return named(r, &r.st.namedGroups, prefix(namespace), r.Group)
}

// HasServiceNames reports whether NamedGroups returns any.
func (r Reader) HasServiceNames(namespace string) bool {
	if r.st.namedGroups.len() == 0 {
		return false
	}
	for range r.NamedGroups(namespace) {
		return true
	}
	return false
}
