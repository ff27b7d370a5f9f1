package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// A removal deadline is a caller's request that an instance be gone by a given time, as after a cloud's spot notice. Each
// group's shard indexes the live instances that have one, so that finding them takes no pass over all its instances.

// indexDeadline updates the index. next is an instance's new record, and replaced is its previous one, or nil.
func (s *shard) indexDeadline(replaced, next *autoscaling.Instance) {
	if next.RemovalDeadline() != nil {
		edit(&s.deadlines, s.owner).set(next.ID, struct{}{})
	} else if replaced != nil && replaced.RemovalDeadline() != nil {
		s.deadlines.delete(s.owner, next.ID)
	}
}

// InstancesWithDeadline returns the live instances of the group that have a removal deadline, ordered by id.
func (r Reader) InstancesWithDeadline(group autoscaling.UID) iter.Seq[*autoscaling.Instance] {
	s := r.shard(group)
	return func(yield func(*autoscaling.Instance) bool) {
		live := capture(&s.live, r.st.mutable)
		for id := range s.deadlines.all(r.st.mutable) {
			if i, _ := live.Get(id); !yield(i.v) {
				return
			}
		}
	}
}
