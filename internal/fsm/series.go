package fsm

import (
	"iter"
	"slices"
)

// series has the records whose keys differ only in their numbers, in that order. It is never empty.
type series[T any] struct {
	owner   *epoch // of the state that may write the slice in place
	records []*T
}

// seriesKind is how the state keeps the records T of a kind that has many in a row for each owner.
type seriesKind[T any] struct {
	in  func(*state) *table[string, series[T]] // by the two names of the key
	key func(*T) key
	// share gives a new record the strings of another one of its series.
	share func(record, other *T)
}

func (k seriesKind[T]) number(record *T) uint64 { return k.key(record).n }

// get returns the records of a series. The slice is valid until the next write to it.
func (k seriesKind[T]) get(st *state, a, b string) []*T {
	s, _ := k.in(st).get(name(a, b))
	return s.records
}

// set puts a record, or removes it if next is nil. It returns the record that was there.
func (k seriesKind[T]) set(st *state, id key, next *T) (was *T) {
	at := name(id.a, id.b)
	s, _ := k.in(st).get(at)
	if s.owner != st.mutable {
		s = series[T]{st.mutable, slices.Clone(s.records)}
	}
	n, found := search(s.records, id.n, k.number)
	if found {
		was = s.records[n]
		s.records = slices.Delete(s.records, n, n+1)
	}
	if next != nil {
		s.records = slices.Insert(s.records, n, next)
	}
	if len(s.records) == 0 {
		k.in(st).delete(st.mutable, at)
	} else {
		edit(k.in(st), st.mutable).set(at, s)
	}
	return was
}

// outside returns the records that say nothing about the numbers from first to last, if each holds until the next.
func (k seriesKind[T]) outside(all []*T, first, last uint64) []*T {
	from, _ := search(all, first+1, k.number)
	to, _ := search(all, last+1, k.number)
	return slices.Concat(all[:max(from-1, 0)], all[to:])
}

func (k seriesKind[T]) records() records[T] {
	return records[T]{
		key: k.key,
		share: func(st *state, record *T) {
			id := k.key(record)
			if others := k.get(st, id.a, id.b); len(others) > 0 {
				k.share(record, others[0])
			}
		},
		put:    func(st *state, record *T) (*T, error) { return k.set(st, k.key(record), record), nil },
		remove: func(st *state, id key) *T { return k.set(st, id, nil) },
		all: func(st *state) iter.Seq[*T] {
			return under(k.in(st).all(st.mutable), func(s series[T]) iter.Seq[*T] { return each(s.records) })
		},
	}
}
