package fsm

import (
	"cmp"

	"github.com/tidwall/btree"
)

// Go compiles all methods of a generic type again in each package that can reach the type, even
// through unexported fields. For the trees of all tables that is 5,000 functions in every package
// that uses a Reader. So a table hides its tree behind an interface, and only functions name it.

// tree has the entries of a table.
type tree[K cmp.Ordered, V any] struct{ entries btree.Map[K, held[V]] }

// degree limits a node to 31 entries. A write copies one node of each level.
const degree = 16

// edit returns the table's tree for writing with the epoch.
func edit[K cmp.Ordered, V any](t *table[K, V], e *epoch) *tree[K, V] {
	if t.root == nil {
		t.root, t.owner = &tree[K, V]{*btree.NewMap[K, held[V]](degree)}, e
	}
	t.own(e)
	return t.root.(*tree[K, V])
}

// entriesOf returns the entries of the table for reading, until its next write.
func entriesOf[K cmp.Ordered, V any](t *table[K, V]) *btree.Map[K, held[V]] {
	if t.root == nil {
		return new(btree.Map[K, held[V]])
	}
	return &t.root.(*tree[K, V]).entries
}

// capture returns the entries as they are now. A table that can still be written in place needs a
// real copy, which takes constant time.
func capture[K cmp.Ordered, V any](t *table[K, V], mutable *epoch) *btree.Map[K, held[V]] {
	if t.root != nil && t.owner == mutable {
		return entriesOf(t).Copy()
	}
	return entriesOf(t)
}

func (t *tree[K, V]) get(key K) (V, bool) {
	h, ok := t.entries.Get(key)
	return h.v, ok
}

func (t *tree[K, V]) delete(key K) { t.entries.Delete(key) }
func (t *tree[K, V]) len() int     { return t.entries.Len() }

// set returns the value that was replaced, if any.
func (t *tree[K, V]) set(key K, v V) (prev V, replaced bool) {
	h, replaced := t.entries.Set(key, held[V]{v})
	return h.v, replaced
}

// load is set for a key that is likely to be the highest so far. It then compares only one key.
func (t *tree[K, V]) load(key K, v V) (prev V, replaced bool) {
	h, replaced := t.entries.Load(key, held[V]{v})
	return h.v, replaced
}

// fork returns a tree that can be written without a change of this one.
func (t *tree[K, V]) fork() root[K, V] {
	shared := t.entries // Copy writes to its receiver, which others may be reading
	return &tree[K, V]{*shared.Copy()}
}

// walk yields the entries that the tree has now. If it is writable, yield may write it.
func (t *tree[K, V]) walk(writable, backward bool, yield func(K, V) bool) {
	entries := &t.entries
	if writable {
		entries = entries.Copy()
	}
	each := func(key K, h held[V]) bool { return yield(key, h.v) }
	if backward {
		entries.Reverse(each)
	} else {
		entries.Scan(each)
	}
}

// compact frees the room that the nodes have for more entries. After a load in order it is
// half of the table.
func (t *tree[K, V]) compact() {
	// A write copies the nodes that another tree shares, with the room that they really have.
	t.entries = *t.entries.Copy()
	t.entries.ScanMut(func(K, held[V]) bool { return true })
}

// held hides the methods of a value from the library, which would call a Copy method.
type held[V any] struct{ v V }
