package placement

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// ByServiceTime orders instances by when they entered service. Those that are not in service come last.
func ByServiceTime(a, b *autoscaling.Instance) int {
	aServes := a.State == autoscaling.InService
	bServes := b.State == autoscaling.InService
	switch {
	case aServes && !bServes:
		return -1
	case bServes && !aServes:
		return 1
	}
	return cmp.Or(cmp.Compare(a.StateTime, b.StateTime), cmp.Compare(a.ID, b.ID))
}

// PickNewest is PickVictims for a scale-out that is undone. Zones and policies would take instances that work.
// The caller leaves out those that are held.
func PickNewest(live []*autoscaling.Instance, n int32) (picked []Choice) {
	for _, i := range slices.Backward(slices.SortedFunc(slices.Values(live), ByServiceTime)) {
		if i.Counted() && i.Capacity() <= n {
			picked = append(picked, Choice{Instance: i, Why: note.Newest(i.CreateTime)})
			n -= i.Capacity()
		}
	}
	return picked
}
