package hostplan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
)

// WithNeed returns the workload that a host is rented for, unless only limits bind its instances.
func (w *Workload) WithNeed() *Workload {
	whole := *w
	whole.Size.MemoryMiB += w.NeedMiB
	whole.NeedMiB = 0
	return &whole
}

// Readmits reports whether the workload's instances could start again in the room that they have kept on the host.
func (h *Host) Readmits(w *Workload, kept autoscaling.Resources) bool {
	isOpen := !h.Closed && !h.Emptying && (h.Kind == Fixed || !w.FixedOnly)
	isSameSize := kept == autoscaling.Resources{}.Plus(w.Size, kept.Instances)
	return isOpen && isSameSize && w.Suits(h.Shape) && h.Capacity.Hold(h.Taken.Plus(kept, 1))
}

// WithNeedWithin is WithNeed for an instance that starts wherever its limits fit. A need above all offers gets the largest.
func (w *Workload) WithNeedWithin(offers []Offer) *Workload {
	largest := w.Size.MemoryMiB
	for _, o := range offers {
		if w.Suits(o.Shape) {
			largest = max(largest, o.Capacity.MemoryMiB)
		}
	}
	whole := w.WithNeed()
	whole.Size.MemoryMiB = min(whole.Size.MemoryMiB, largest)
	return whole
}

// forRenting returns the workload that one of the offers has to suit.
func (i instance) forRenting(offers []Offer) *Workload {
	if i.beside == placement.BesideLimits {
		return i.WithNeedWithin(offers)
	}
	return i.WithNeed()
}

// holds reports whether the bin has the capacity for the instance.
func (b *bin) holds(i instance) bool {
	return b.Capacity.Hold(b.load.With(i.NeedMiB).Total(b.taken.Plus(i.Size, 1), i.beside))
}

// movingInstance returns a present instance of the workload that moves to empty its host.
func movingInstance(w *Workload) instance {
	if w.HasGrown {
		return instance{Workload: w, beside: placement.BesideAll}
	}
	return instance{Workload: w, beside: placement.BesideNeeds}
}

// passSecondPlace gives the second place of a bin that leaves to the first one that can hold it, and returns that one.
// It returns nil if there is nothing to pass, or no room: a second place alone keeps no host.
func (p *packing) passSecondPlace(from *bin) *bin {
	size := from.load.SecondPlace
	if size == (placement.Size{}) {
		return nil
	}
	place := instance{Workload: &Workload{Size: size.Limits, NeedMiB: size.NeedMiB}, beside: placement.BesideNeeds}
	for _, to := range p.bins {
		if to.accepts(place) {
			to.load.SecondPlace = size
			return to
		}
	}
	return nil
}
