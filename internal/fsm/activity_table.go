package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// keptActivity is an activity as a group keeps it.
type keptActivity = kept[autoscaling.Activity]

// activityTable is a table of a group's activities. Most commits that change a group add one at the
// end, for which a tree would copy a kilobyte of nodes. So the newest ones are in a list that states
// share, and move into the tree together.
type activityTable struct {
	older  table[autoscaling.ActivityID, keptActivity]
	newest *listedActivity        // their ids are above those in older; nil: none
	last   autoscaling.ActivityID // no id in the table is higher
}

// listedActivity is an element of a list, newest first. It never changes.
type listedActivity struct {
	id       autoscaling.ActivityID
	activity keptActivity
	before   *listedActivity
	count    int // of this one and those before it
}

// mostListed bounds the list, which lookups walk.
const mostListed = 16

func (l *listedActivity) len() int {
	if l == nil {
		return 0
	}
	return l.count
}

// forward yields the elements, oldest first, and reports whether yield took all of them.
func (l *listedActivity) forward(yield func(autoscaling.ActivityID, keptActivity) bool) bool {
	return l == nil || l.before.forward(yield) && yield(l.id, l.activity)
}

func (t *activityTable) len() int { return t.older.len() + t.newest.len() }

func (t *activityTable) get(id autoscaling.ActivityID) (keptActivity, bool) {
	for l := t.newest; l != nil && l.id >= id; l = l.before {
		if l.id == id {
			return l.activity, true
		}
	}
	return t.older.get(id)
}

// set returns the activity that was replaced, if any.
func (t *activityTable) set(e *epoch, id autoscaling.ActivityID, a keptActivity) (before keptActivity, replaced bool) {
	isNew := id > t.last
	t.last = max(t.last, id)
	if isNew && t.newest.len() < mostListed {
		t.newest = &listedActivity{id: id, activity: a, before: t.newest, count: t.newest.len() + 1}
		return keptActivity{}, false
	}
	t.emptyList(e)
	return edit(&t.older, e).load(id, a)
}

func (t *activityTable) delete(e *epoch, id autoscaling.ActivityID) {
	if _, isOlder := t.older.get(id); !isOlder {
		t.emptyList(e)
	}
	t.older.delete(e, id)
}

// emptyList moves the listed activities into the tree.
func (t *activityTable) emptyList(e *epoch) {
	t.newest.forward(func(id autoscaling.ActivityID, a keptActivity) bool {
		edit(&t.older, e).load(id, a)
		return true
	})
	t.newest = nil
}

// all returns the activities that the table has when the iteration begins, oldest first.
func (t *activityTable) all(mutable *epoch) iter.Seq2[autoscaling.ActivityID, keptActivity] {
	return func(yield func(autoscaling.ActivityID, keptActivity) bool) {
		newest := t.newest
		for id, a := range t.older.all(mutable) {
			if !yield(id, a) {
				return
			}
		}
		newest.forward(yield)
	}
}

// backward is all, newest first.
func (t *activityTable) backward(mutable *epoch) iter.Seq[keptActivity] {
	return func(yield func(keptActivity) bool) {
		older := capture(&t.older, mutable)
		for l := t.newest; l != nil; l = l.before {
			if !yield(l.activity) {
				return
			}
		}
		older.Reverse(func(_ autoscaling.ActivityID, a held[keptActivity]) bool { return yield(a.v) })
	}
}

// list returns the activities, newest first.
func (t *activityTable) list() List[*autoscaling.Activity] {
	older := newestFirst(&t.older, itself)
	from := func(first int) iter.Seq[*autoscaling.Activity] {
		return func(yield func(*autoscaling.Activity) bool) {
			for n, l := 0, t.newest; l != nil; n, l = n+1, l.before {
				if n >= first && !yield(decodeActivity(l.activity)) {
					return
				}
			}
			mapped(older.From(max(0, first-t.newest.len())), decodeActivity)(yield)
		}
	}
	return List[*autoscaling.Activity]{Len: t.len(), From: from, AnyOrder: from(0)}
}

// oldestEnded returns the oldest activity that has ended, or nil. It does not capture the table.
func (t *activityTable) oldestEnded() (oldest *autoscaling.Activity) {
	look := func(_ autoscaling.ActivityID, a keptActivity) bool {
		if a.past != "" {
			oldest = decodeActivity(a)
		}
		return oldest == nil
	}
	entriesOf(&t.older).Scan(func(id autoscaling.ActivityID, a held[keptActivity]) bool { return look(id, a.v) })
	if oldest == nil {
		t.newest.forward(look)
	}
	return oldest
}
