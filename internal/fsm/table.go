package fsm

import (
	"cmp"
	"iter"
	"strings"
)

// epoch is a write token. A table or shard that carries the epoch of a mutable state may be
// modified in place; any other is shared and is copied first. The type has a size so that
// every new epoch has an address of its own.
type epoch struct{ _ byte }

// table is an ordered map that is copied on write. The zero value is empty. Copying the
// struct captures the table: any goroutine may read the copy and the original as long as
// neither is written with the epoch that it carries.
//
// The methods of a table must not mention the library's tree: see tree.go.
type table[K cmp.Ordered, V any] struct {
	root  root[K, V] // nil: empty
	owner *epoch
}

// root is what the methods of a table need of its *tree.
type root[K cmp.Ordered, V any] interface {
	get(K) (V, bool)
	delete(K)
	len() int
	fork() root[K, V]
	walk(writable, backward bool, yield func(K, V) bool)
}

// own permits writes with the epoch to a table that has a root.
func (t *table[K, V]) own(e *epoch) {
	if t.owner != e {
		t.root, t.owner = t.root.fork(), e
	}
}

func (t *table[K, V]) delete(e *epoch, key K) {
	if _, ok := t.get(key); ok {
		t.own(e)
		t.root.delete(key)
	}
}

func (t *table[K, V]) get(key K) (v V, ok bool) {
	if t.root == nil {
		return v, false
	}
	return t.root.get(key)
}

func (t *table[K, V]) len() int {
	if t.root == nil {
		return 0
	}
	return t.root.len()
}

// all returns the entries that the table has when the iteration begins.
func (t *table[K, V]) all(mutable *epoch) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t.root != nil {
			t.root.walk(t.owner == mutable, false, yield)
		}
	}
}

func (t *table[K, V]) backward(mutable *epoch) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t.root != nil {
			t.root.walk(t.owner == mutable, true, yield)
		}
	}
}

// withPrefix returns the entries whose keys begin with prefix.
func withPrefix[V any](t *table[string, V], mutable *epoch, prefix string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		capture(t, mutable).Ascend(prefix, func(key string, h held[V]) bool {
			return strings.HasPrefix(key, prefix) && yield(key, h.v)
		})
	}
}

// name joins the parts of a composite key so that keys sort as their parts do.
// Identifiers contain no zero byte.
func name(parts ...string) string { return strings.Join(parts, "\x00") }

// prefix returns the beginning of all names that have the given first parts. It ends before
// the first empty part.
func prefix(parts ...string) string {
	p := ""
	for _, part := range parts {
		if part == "" {
			break
		}
		p += part + "\x00"
	}
	return p
}
