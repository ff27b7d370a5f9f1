package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// indexDeadline updates the index of the live instances that have a removal deadline. next is an instance's new record, and
// replaced is its previous one, or nil.
func (s *shard) indexDeadline(replaced, next *autoscaling.Instance) {
	if next.RemovalDeadline() != nil {
		edit(&s.deadlines, s.owner).set(next.ID, struct{}{})
	} else if replaced != nil && replaced.RemovalDeadline() != nil {
		s.deadlines.delete(s.owner, next.ID)
	}
}

// InstancesWithDeadline returns the live instances of the group that have to be gone by a time, by id.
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
