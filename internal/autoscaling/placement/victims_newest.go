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
func PickNewest(r VictimRules, live []*autoscaling.Instance, n int32) (picked []Choice) {
	precedenceOf := r.precedenceAmong(live)
	byTurn := func(a, b *autoscaling.Instance) int {
		return cmp.Or(cmp.Compare(precedenceOf(a), precedenceOf(b)), ByServiceTime(b, a))
	}
	for _, i := range slices.SortedFunc(slices.Values(live), byTurn) {
		if r.mayChoose(i) && i.Capacity() <= n {
			picked = append(picked, Choice{Instance: i, Why: cmp.Or(r.whyGoingAnyway(i), note.Newest(i.CreateTime))})
			n -= i.Capacity()
		}
	}
	return picked
}
