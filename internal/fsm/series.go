package fsm

import (
	"iter"
	"slices"
)

// series is a history of records, such as the daily costs of one group in one currency. The keys of its records share a and b
// (there the group and the currency) and differ in n, the time at which a record begins. The records are sorted by n, and a
// stored series is never empty. Views of the state share the slice, so any state but the owner copies it before a write.
type series[T any] struct {
	owner   *epoch // of the state that may write the slice in place
	records []*T
}

// seriesKind describes how records of type T are stored as series: in which table, and under which key.
type seriesKind[T any] struct {
	in  func(*state) *table[string, series[T]] // by a and b of the key
	key func(*T) key
	// share makes a new record use the equal strings of another one of its series, so that memory holds them once.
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

// outside returns the records that may be deleted if only the times from first to last are retained. A record applies until the
// next one begins, so the newest record at or before first stays.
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
