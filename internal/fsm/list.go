package fsm

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// List is an ordered sequence of records that can be entered at any place, so that a page
// costs what the page holds. That of a Tx is valid until the next write.
type List[T any] struct {
	// Len is the number of records.
	Len int
	// From returns the records from the i-th on, counted from 0.
	From func(i int) iter.Seq[T]
	// AnyOrder returns all records in the order in which they are read fastest.
	AnyOrder iter.Seq[T]
}

// At returns the i-th record, which must exist.
func (l List[T]) At(i int) (record T) {
	for record = range l.From(i) {
		break
	}
	return record
}

// ListOf returns the records of a slice as a List.
func ListOf[T any](records []T) List[T] {
	from := func(i int) iter.Seq[T] {
		return func(yield func(T) bool) {
			for ; i < len(records); i++ {
				if !yield(records[i]) {
					return
				}
			}
		}
	}
	return List[T]{Len: len(records), From: from, AnyOrder: from(0)}
}

// Concat returns the records of several lists as one.
func Concat[T any](lists []List[T]) (all List[T]) {
	for _, l := range lists {
		all.Len += l.Len
	}
	all.From = func(first int) iter.Seq[T] {
		return func(yield func(T) bool) {
			skip := first
			for _, l := range lists {
				if skip >= l.Len {
					skip -= l.Len
					continue
				}
				for record := range l.From(skip) {
					if !yield(record) {
						return
					}
				}
				skip = 0
			}
		}
	}
	all.AnyOrder = under(slices.All(lists), func(l List[T]) iter.Seq[T] { return l.AnyOrder })
	return all
}

// span is a part of a frozen table, in its order: the entries from the first on, before
// the end.
type span[K cmp.Ordered, V any] struct {
	table      *table[K, V]
	first, end int
}

func (t *table[K, V]) span() span[K, V] { return span[K, V]{table: t, end: t.len()} }

// spanWithPrefix returns the entries whose keys begin with a prefix that name made.
func spanWithPrefix[V any](t *table[string, V], prefix string) span[string, V] {
	s := t.span()
	if parts, ok := strings.CutSuffix(prefix, "\x00"); ok {
		s.first, s.end = countBelow(t, prefix), countBelow(t, parts+"\x01")
	}
	return s
}

// countBelow returns the number of entries with smaller keys.
func countBelow[K cmp.Ordered, V any](t *table[K, V], key K) int {
	return sort.Search(t.len(), func(i int) bool {
		at, _, _ := entriesOf(t).GetAt(i)
		return at >= key
	})
}

// listOf returns the records that the entries of a span stand for.
func listOf[K cmp.Ordered, V, T any](s span[K, V], record func(K, V) T) List[T] {
	l := List[T]{Len: s.end - s.first}
	l.From = func(i int) iter.Seq[T] {
		return func(yield func(T) bool) {
			left := l.Len - i
			if left <= 0 {
				return
			}
			start, _, _ := entriesOf(s.table).GetAt(s.first + i)
			entriesOf(s.table).Ascend(start, func(key K, h held[V]) bool {
				left--
				return yield(record(key, h.v)) && left > 0
			})
		}
	}
	l.AnyOrder = l.From(0)
	return l
}

// newestFirst returns the records that the entries of a table stand for. The newest entry
// is the last.
func newestFirst[K cmp.Ordered, V, T any](t *table[K, V], record func(K, V) T) List[T] {
	from := func(i int) iter.Seq[T] {
		return func(yield func(T) bool) {
			if start, _, ok := entriesOf(t).GetAt(t.len() - 1 - i); ok {
				entriesOf(t).Descend(start, func(key K, h held[V]) bool { return yield(record(key, h.v)) })
			}
		}
	}
	return List[T]{Len: t.len(), From: from, AnyOrder: from(0)}
}

func itself[K, V any](_ K, v V) V { return v }

// GroupList lists what Groups returns.
func (r Reader) GroupList(namespace string) List[*autoscaling.Group] {
	return listOf(spanWithPrefix(&r.st.groupNames, prefix(namespace)),
		func(_ string, uid autoscaling.UID) *autoscaling.Group { return r.Group(uid) })
}

// ConfigurationList lists what Configurations returns.
func (r Reader) ConfigurationList(namespace string) List[*autoscaling.Configuration] {
	return listOf(spanWithPrefix(&r.st.configurationNames, prefix(namespace)),
		func(_ string, uid autoscaling.UID) *autoscaling.Configuration { return r.Configuration(uid) })
}

// NotificationTargetList lists what NotificationTargets returns.
func (r Reader) NotificationTargetList(namespace string) List[*autoscaling.NotificationTarget] {
	return listOf(spanWithPrefix(&r.st.targetNames, prefix(namespace)),
		func(_ string, uid autoscaling.UID) *autoscaling.NotificationTarget { return r.NotificationTarget(uid) })
}

// InstanceList lists the instances of the group that are not final by creation, those
// created together by id.
func (r Reader) InstanceList(group autoscaling.UID) List[*autoscaling.Instance] {
	s := r.shard(group)
	l := listOf(s.byCreation.span(), func(key string, _ struct{}) *autoscaling.Instance {
		i, _ := s.live.get(autoscaling.InstanceID(key[8:]))
		return i
	})
	l.AnyOrder = r.Instances(group)
	return l
}

// AllInstanceList lists the instances of the group, final or not, as InstanceList does.
func (r Reader) AllInstanceList(group autoscaling.UID) List[*autoscaling.Instance] {
	s, live := r.shard(group), r.InstanceList(group)
	final := slices.SortedFunc(r.FinalInstances(group), compareCreation) // few are kept
	from := func(i int) iter.Seq[*autoscaling.Instance] {
		passed := sort.Search(len(final), func(n int) bool { return n+countBelow(&s.byCreation, creationKey(final[n])) >= i })
		return interleave(final[passed:], live.From(i-passed))
	}
	return List[*autoscaling.Instance]{Len: live.Len + len(final), From: from, AnyOrder: interleave(final, live.AnyOrder)}
}

// interleave returns two sequences that are sorted by creation as one.
func interleave(some []*autoscaling.Instance, others iter.Seq[*autoscaling.Instance]) iter.Seq[*autoscaling.Instance] {
	return func(yield func(*autoscaling.Instance) bool) {
		left := some
		for other := range others {
			for ; len(left) > 0 && compareCreation(left[0], other) < 0; left = left[1:] {
				if !yield(left[0]) {
					return
				}
			}
			if !yield(other) {
				return
			}
		}
		for _, i := range left {
			if !yield(i) {
				return
			}
		}
	}
}

func compareCreation(a, b *autoscaling.Instance) int {
	return cmp.Or(cmp.Compare(uint64(a.CreateTime), uint64(b.CreateTime)), strings.Compare(string(a.ID), string(b.ID)))
}

// creationKey sorts instances by their creation, then by id.
func creationKey(i *autoscaling.Instance) string {
	var created [8]byte
	binary.BigEndian.PutUint64(created[:], uint64(i.CreateTime))
	return string(created[:]) + string(i.ID)
}

// ActivityList lists what Activities returns.
func (r Reader) ActivityList(group autoscaling.UID) List[*autoscaling.Activity] {
	return newestFirst(&r.shard(group).activities,
		func(_ autoscaling.ActivityID, k kept[autoscaling.Activity]) *autoscaling.Activity {
			return decodeActivity(k)
		})
}

// ActivityListOf lists the activities of several groups, the newest first. It reads the index of all activities, and
// decodes only those that are read from the list.
func (r Reader) ActivityListOf(groups []*autoscaling.Group) List[*autoscaling.Activity] {
	wanted := make(map[autoscaling.UID]bool, len(groups))
	for _, g := range groups {
		wanted[g.UID] = true
	}
	var ids []autoscaling.ActivityID
	for id, group := range r.st.activities.all(r.st.mutable) {
		if wanted[group] {
			ids = append(ids, id)
		}
	}
	from := func(i int) iter.Seq[*autoscaling.Activity] {
		return func(yield func(*autoscaling.Activity) bool) {
			for _, id := range slices.Backward(ids[:max(len(ids)-i, 0)]) {
				if !yield(r.Activity(id)) {
					return
				}
			}
		}
	}
	return List[*autoscaling.Activity]{Len: len(ids), From: from, AnyOrder: from(0)}
}

// DeliveryList lists what Deliveries returns.
func (r Reader) DeliveryList(target autoscaling.UID) List[*autoscaling.Delivery] {
	return listOf(r.outbox(target).deliveries.span(), itself)
}

// DeadLetterList lists what DeadLetters returns.
func (r Reader) DeadLetterList(target autoscaling.UID) List[*autoscaling.Delivery] {
	return listOf(r.outbox(target).dead.span(), itself)
}
