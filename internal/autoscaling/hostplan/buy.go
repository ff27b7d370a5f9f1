package hostplan

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling/note"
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
		b.placeAll(guest{Workload: w}, w.Pending, note.HostForPending)
	}
	for _, w := range workloads {
		b.placeAll(guest{Workload: w, isExpected: true}, w.Expected, note.HostForForecast)
	}
	for p.lacksSpare() {
		if !b.buy(nil, note.HostForSpare()) {
			break
		}
	}
	return b.purchases
}

func (b *buyer) placeAll(g guest, n int, why func(...any) note.Note) {
	for from := 0; n > 0; {
		if to := b.place(g, from); to != nil {
			to.wanted = cmp.Or(to.wanted, g.describeNeed())
			from, n = to.position, n-1
		} else if g.Obstacle(b.Offers) != "" || !b.buy(g.Workload, why(g.Group)) {
			return
		}
	}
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
