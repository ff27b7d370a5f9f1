package hostplan

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
)

// buyer adds hosts to a packing.
type buyer struct {
	*packing
	purchases []Purchase
	byZone    map[string]int // hosts of the group
}

// placeDemand places what is pending, then what is expected, and returns the hosts that this and the spare capacity
// need. A host that is being emptied is used before one is bought, and is then no longer needless.
func (p *packing) placeDemand() []Purchase {
	b := buyer{packing: p, byZone: map[string]int{}}
	for _, h := range p.bins {
		if h.Kind != Fixed {
			b.byZone[h.Zone]++
		}
	}
	workloads := slices.SortedStableFunc(slices.Values(p.Workloads), largestFirst)
	for _, w := range workloads {
		b.placeAll(instance{Workload: w, beside: placement.BesideLimits}, w.Repairs, note.HostForPending)
		b.placeAll(instance{Workload: w, beside: placement.BesideUse}, w.Pending, note.HostForPending)
		b.placeAll(instance{Workload: w, beside: placement.BesideAll}, w.Growth, note.HostForPending)
	}
	for _, w := range workloads {
		expected := instance{Workload: w, isExpected: true, beside: placement.BesideUse}
		if w.ExpectsGrowth {
			expected.beside = placement.BesideAll
		}
		b.placeAll(expected, w.Expected, note.HostForForecast)
	}
	for p.lacksSpare() {
		if !b.buy(nil, note.HostForSpare()) {
			break
		}
	}
	return b.purchases
}

// placeAll places n such instances, and buys hosts for those that fit on none.
func (b *buyer) placeAll(i instance, n int, why func(...any) note.Note) {
	for n = b.placeWanted(i, n, 0); n > 0; n = b.placeWanted(i, n, len(b.bins)-1) {
		w := i.forRenting(b.Offers)
		if w.Obstacle(b.Offers) != "" || !b.buy(w, why(i.Group)) {
			return
		}
	}
}

// placeWanted places up to n such instances, from that position on, and returns how many are left. Their hosts stay.
func (p *packing) placeWanted(i instance, n, from int) (left int) {
	for ; n > 0; n-- {
		to := p.place(i, from)
		if to == nil {
			break
		}
		to.wanted = cmp.Or(to.wanted, i.describeNeed())
		from = to.position
	}
	return n
}

// buy adds the best offer that suits the workload, and reports whether it could.
func (b *buyer) buy(w *Workload, why note.Note) bool {
	offers := slices.DeleteFunc(slices.Clone(b.Offers), func(o Offer) bool { return !w.Suits(o.Shape) })
	if len(offers) == 0 || len(b.purchases) >= b.MayBuy {
		return false
	}
	best := offers[0]
	if b.Balanced {
		best = slices.MinFunc(offers, func(x, y Offer) int { return b.byZone[x.Zone] - b.byZone[y.Zone] })
	}
	b.byZone[best.Zone]++
	b.add(&Host{Shape: best.Shape, Kind: Coming})
	b.purchases = append(b.purchases, Purchase{Offer: best, For: w, Why: why})
	return true
}
