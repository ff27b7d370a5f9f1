package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

// countHistory adds the size of an encoded record (by = 1) to the group's history of its
// kind, or subtracts it (by = -1).
func (st *state) countHistory(ofKind *int, past codec.Encoded, by int) {
	*ofKind += by * len(past)
	st.historyBytes += by * len(past)
}

// historyLimit returns how many bytes a group may keep of each kind of history. While the
// cluster keeps too much, every group has an equal share, so that a busy group does not
// shorten the history of the others.
func (st *state) historyLimit() int {
	if st.historyBytes <= autoscaling.MaxHistoryBytes {
		return autoscaling.MaxGroupHistoryBytes
	}
	const kinds = 2
	return min(autoscaling.MaxGroupHistoryBytes, autoscaling.MaxHistoryBytes/kinds/max(st.groups.len(), 1))
}

// ended returns the number of ended activities.
func (s *shard) ended() int { return s.activities.len() - s.running.len() }

// EndedActivities returns the activities of the group that have ended, oldest first.
func (r Reader) EndedActivities(group autoscaling.UID) iter.Seq[*autoscaling.Activity] {
	return func(yield func(*autoscaling.Activity) bool) {
		for _, k := range r.shard(group).activities.all(r.st.mutable) {
			if k.past != "" && !yield(decodeActivity(k)) {
				return
			}
		}
	}
}

// OldestInstances returns the final instances and jobs of the group, oldest end first.
func (r Reader) OldestInstances(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	return mapped(values(r.shard(group).finalOrder.backward(r.st.mutable)), decodeInstance)
}

// forgetAtOnce is the most records of each kind that a put makes the state forget. It is
// more than one, so that a group gets below a limit that was lowered.
const forgetAtOnce = 8

// ForgetHistory deletes the oldest ended activities and final instances that exceed the
// limits of the group, at most limit, and returns how many. What ended in this moment stays,
// since functions of the batch may still use it. The deletes are in the log, so that every
// replica forgets the same records.
func (tx *Tx) ForgetHistory(group autoscaling.UID, limit int) (forgotten int) {
	forgotten = tx.forgetActivities(group, limit)
	return forgotten + tx.forgetInstances(group, limit-forgotten)
}

// The forget functions read the oldest record without an iteration: that would capture the
// table, and the next write would copy a part of it.

func (tx *Tx) forgetActivities(group autoscaling.UID, limit int) (forgotten int) {
	for ; forgotten < limit; forgotten++ {
		s := tx.shard(group)
		if s.ended() <= autoscaling.MaxActivities && s.endedBytes <= tx.st.historyLimit() {
			break
		}
		a := s.oldestActivity()
		if a == nil || max(a.EndTime, a.LastTime) >= tx.Now() {
			break
		}
		tx.DeleteActivity(a.ID)
	}
	return forgotten
}

// oldestActivity returns the oldest activity that has ended, or nil.
func (s *shard) oldestActivity() (oldest *autoscaling.Activity) {
	entriesOf(&s.activities).Scan(func(_ autoscaling.ActivityID, k held[kept[autoscaling.Activity]]) bool {
		if k.v.past != "" {
			oldest = decodeActivity(k.v)
		}
		return oldest == nil
	})
	return oldest
}

func (tx *Tx) forgetInstances(group autoscaling.UID, limit int) (forgotten int) {
	for ; forgotten < limit; forgotten++ {
		s := tx.shard(group)
		if s.final.len() <= autoscaling.MaxFinalInstances && s.finalBytes <= tx.st.historyLimit() {
			break
		}
		key, _, ok := entriesOf(&s.finalOrder).Max()
		if !ok {
			break
		}
		end, id := endOf(key)
		if end >= tx.Now() {
			break
		}
		tx.DeleteInstance(group, id)
	}
	return forgotten
}
