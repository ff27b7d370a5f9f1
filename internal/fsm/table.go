package fsm

import (
	"cmp"
	"iter"
	"strings"

	"github.com/tidwall/btree"
)

// epoch is a write token. A table or shard that carries the epoch of a mutable state may be
// modified in place; any other is shared and is copied first. The type has a size so that
// every new epoch has an address of its own.
type epoch struct{ _ byte }

// table is an ordered map that is copied on write. The zero value is empty. Copying the
// struct captures the table: any goroutine may read the copy and the original as long as
// neither is written with the epoch that it carries.
type table[K cmp.Ordered, V any] struct {
	root  *btree.Map[K, held[V]] // nil: empty. A pointer keeps states and shards small, which every batch copies
	owner *epoch
}

// held hides the methods of a value from the tree, which would call a Copy method.
type held[V any] struct{ v V }

// degree limits a node to 31 entries. A write copies one node of each level.
const degree = 16

// tree returns the tree for reading.
func (t *table[K, V]) tree() *btree.Map[K, held[V]] {
	if t.root == nil {
		return new(btree.Map[K, held[V]])
	}
	return t.root
}

func (t *table[K, V]) own(e *epoch) {
	if t.owner == e {
		return
	}
	if t.len() == 0 {
		t.root = btree.NewMap[K, held[V]](degree)
	} else {
		// Copy writes to its receiver, which others may be reading. So call it on a copy.
		shared := *t.root
		t.root = shared.Copy()
	}
	t.owner = e
}

// set returns the value that was replaced, if any.
func (t *table[K, V]) set(e *epoch, key K, v V) (prev V, replaced bool) {
	t.own(e)
	h, replaced := t.root.Set(key, held[V]{v})
	return h.v, replaced
}

// load is set for a key that is likely to be the highest so far. It then compares only one key.
func (t *table[K, V]) load(e *epoch, key K, v V) (prev V, replaced bool) {
	t.own(e)
	h, replaced := t.root.Load(key, held[V]{v})
	return h.v, replaced
}

// compact frees the room that the nodes have for more entries. After a load in order it is
// half of the table.
func (t *table[K, V]) compact() {
	// A write copies the nodes that another tree shares, with the room that they really have.
	t.root = t.tree().Copy()
	t.root.ScanMut(func(K, held[V]) bool { return true })
}

func (t *table[K, V]) delete(e *epoch, key K) {
	if _, ok := t.get(key); !ok {
		return
	}
	t.own(e)
	t.root.Delete(key)
}

func (t *table[K, V]) get(key K) (v V, ok bool) {
	if t.root == nil {
		return v, false
	}
	h, ok := t.root.Get(key)
	return h.v, ok
}

func (t *table[K, V]) len() int {
	if t.root == nil {
		return 0
	}
	return t.root.Len()
}

// capture returns the tree as it is now. A tree that can still be written in place needs a
// real copy, which takes constant time.
func (t *table[K, V]) capture(mutable *epoch) *btree.Map[K, held[V]] {
	if mutable != nil && t.owner == mutable {
		return t.tree().Copy()
	}
	return t.tree()
}

// all returns the entries that the table has when the iteration begins.
func (t *table[K, V]) all(mutable *epoch) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		t.capture(mutable).Scan(func(key K, h held[V]) bool { return yield(key, h.v) })
	}
}

func (t *table[K, V]) backward(mutable *epoch) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		t.capture(mutable).Reverse(func(key K, h held[V]) bool { return yield(key, h.v) })
	}
}

// withPrefix returns the entries whose keys begin with prefix.
func withPrefix[V any](t *table[string, V], mutable *epoch, prefix string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		t.capture(mutable).Ascend(prefix, func(key string, h held[V]) bool {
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
