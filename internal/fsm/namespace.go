package fsm

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

var namespaces = flat(
	func(st *state) *table[string, *autoscaling.Namespace] { return &st.namespaces },
	func(n *autoscaling.Namespace) key { return key{a: n.ID} },
)

// countExisting changes the number of instances that exist in a namespace.
func (st *state) countExisting(namespace string, by int32) {
	if by == 0 {
		return
	}
	n, _ := st.existing.get(namespace)
	if n += by; n == 0 {
		st.existing.delete(st.mutable, namespace)
		return
	}
	edit(&st.existing, st.mutable).set(namespace, n)
}

// Namespace returns the record of a namespace, or nil. A namespace may be in use without one.
func (r Reader) Namespace(id string) *autoscaling.Namespace {
	n, _ := r.st.namespaces.get(id)
	return n
}

// Namespaces returns the records of namespaces by id.
func (r Reader) Namespaces() iter.Seq[*autoscaling.Namespace] { return namespaces.all(r.st) }

// ExistingInstances returns how many instances of all groups of a namespace exist: those that are
// not final, without those on lost hosts and those of host groups.
func (r Reader) ExistingInstances(namespace string) int32 {
	n, _ := r.st.existing.get(namespace)
	for _, g := range r.HostGroups(namespace) {
		n -= r.Counts(g.UID).Existing
	}
	return n
}

// HostGroups returns the host groups of a namespace, by provider.
func (r Reader) HostGroups(namespace string) (groups []*autoscaling.Group) {
	if c := r.Cluster(); c != nil && len(c.HostGroups) > 0 {
		for _, provider := range slices.Sorted(maps.Keys(c.HostGroups)) {
			if g := r.HostGroup(provider); g != nil && g.Namespace == namespace {
				groups = append(groups, g)
			}
		}
	}
	return groups
}

// UsesNamespace reports whether a group, configuration, secret, metric source or notification target is in the namespace.
func (r Reader) UsesNamespace(id string) bool {
	for range r.Secrets(id) {
		return true
	}
	for _, names := range r.namesInNamespaces() {
		for range withPrefix(names, r.st.mutable, prefix(id)) {
			return true
		}
	}
	return r.HasMetricSources(id)
}

// NamespacesInUse returns the ids of the namespaces with a group, configuration, secret, metric source or
// notification target, in order.
func (r Reader) NamespacesInUse() []string {
	used := map[string]bool{}
	for s := range r.MetricSources("") {
		used[s.Namespace] = true
	}
	for s := range r.Secrets("") {
		used[s.Namespace] = true
	}
	for _, names := range r.namesInNamespaces() {
		tree, next := capture(names, r.st.mutable), ""
		for found := true; found; { // ends with the last namespace of the table
			found = false
			tree.Ascend(next, func(key string, _ held[autoscaling.UID]) bool {
				id, _, _ := strings.Cut(key, "\x00")
				used[id], found = true, true
				next = id + "\x01"
				return false
			})
		}
	}
	return slices.Sorted(maps.Keys(used))
}

func (r Reader) namesInNamespaces() []*table[string, autoscaling.UID] {
	return []*table[string, autoscaling.UID]{&r.st.groupNames, &r.st.configurationNames, &r.st.targetNames}
}

func (tx *Tx) PutNamespace(n *autoscaling.Namespace) { tx.put(kindNamespace, n) }
func (tx *Tx) DeleteNamespace(id string)             { tx.delete(kindNamespace, key{a: id}) }
