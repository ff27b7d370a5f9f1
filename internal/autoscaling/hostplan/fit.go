package hostplan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
)

// A host group rents hosts for instances that fit nowhere, and gives back a host whose instances fit on the others. It must
// judge room as launches do, or it would give a host back and rent it again. This file has those tests of room.
//
// A Workload is a group's instances of one size. Their Size is their limits, and their need is the memory that an instance
// without a memory limit is expected to use. An instance's field beside says what counts as taken on a host. For the
// replacement of a failed instance, that is only the limits of the others. For growth, which takes a group above its floor
// (min_size, and at least 1), it is also their needs, and all room that is reserved.

// WithNeed returns a copy of the workload whose Size includes its need. A host is rented for that size, except where
// WithNeedWithin applies.
func (w *Workload) WithNeed() *Workload {
	whole := *w
	whole.Size.MemoryMiB += w.NeedMiB
	whole.NeedMiB = 0
	return &whole
}

// Readmits reports whether the workload's instances could start again on the host, in the room that their group has reserved
// there and does not use now. kept is the sum of the limits of that room, and must match the workload's present size.
func (h *Host) Readmits(w *Workload, kept autoscaling.Resources) bool {
	isOpen := !h.Closed && !h.Emptying && (h.Kind == Fixed || !w.FixedOnly)
	isSameSize := kept == autoscaling.Resources{}.Plus(w.Size, kept.Instances)
	return isOpen && isSameSize && w.Suits(h.Shape) && h.Capacity.Hold(h.Taken.Plus(kept, 1))
}

// WithNeedWithin is WithNeed for an instance that may start wherever its limits fit. It adds the need only up to the memory of
// the largest suitable offer (a type of host for rent), so that a need which no offer meets does not prevent renting a host.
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

// holds reports whether the bin, a host with what the decision has put there so far, has room for the instance.
func (b *bin) holds(i instance) bool {
	return b.Capacity.Hold(b.load.With(i.NeedMiB).Total(b.taken.Plus(i.Size, 1), i.beside))
}

// movingInstance returns an existing instance of the workload that has to move so that its host can be emptied. If the group
// has grown above its floor, the instance is tested like growth: it must also leave the second place (see passSecondPlace)
// free.
func movingInstance(w *Workload) instance {
	if w.HasGrown {
		return instance{Workload: w, beside: placement.BesideAll}
	}
	return instance{Workload: w, beside: placement.BesideNeeds}
}

// passSecondPlace moves the second place from a host that is being emptied to the first host with room, and returns that host.
// The second place is room that is reserved so that a deploy can start a new instance before it stops the old one. The result is
// nil if from has none, or no host has room. That is no failure, or a host rented for a deploy would stay forever.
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
