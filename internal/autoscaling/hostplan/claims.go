package hostplan

import "github.com/asctl/as/internal/autoscaling"

// strictness is what a guest has to fit beside. Each level includes the one before.
type strictness uint8

const (
	besideLimits      strictness = iota // a repair, a deploy or a job
	besideClaims                        // an instance that moves to empty a host
	besideSecondPlace                   // growth, also when it moves
)

// WithNeed returns the workload that a host is rented for if its instances are growth.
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

// forRenting returns the workload that an offer has to suit.
func (g guest) forRenting() *Workload {
	if g.fits == besideLimits {
		return g.Workload
	}
	return g.WithNeed()
}

// claim returns what the guest adds to the claims of its bin.
func (g guest) claim() autoscaling.Resources {
	if g.fits == besideLimits {
		return autoscaling.Resources{}
	}
	return autoscaling.Resources{MemoryMiB: g.NeedMiB}
}

// holds reports whether the bin has the capacity for the guest.
func (b *bin) holds(g guest) bool {
	after := b.taken.Plus(g.Size, 1)
	if g.fits >= besideClaims {
		after = after.Plus(b.claimed, 1).Plus(g.claim(), 1)
	}
	if g.fits >= besideSecondPlace {
		after = after.Plus(b.secondPlace, 1)
	}
	return b.Capacity.Hold(after)
}

// tenantOf returns the guest that a present instance of the workload is when it moves.
func tenantOf(w *Workload) guest {
	if w.HasGrown {
		return guest{Workload: w, fits: besideSecondPlace}
	}
	return guest{Workload: w, fits: besideClaims}
}

// claimForPending finds room for the needs of pending instances, whose limits are placed already. They keep a host,
// and rent none.
func (p *packing) claimForPending(w *Workload) {
	if w.NeedMiB == 0 {
		return
	}
	need := *w
	need.Size = autoscaling.Resources{}
	need.OnePerHost = false
	p.placeWanted(guest{Workload: &need, fits: besideClaims}, w.Pending, 0)
}

// passSecondPlace gives the second place of a bin that leaves to the first one that can hold it, and returns that one.
// It returns nil if there is nothing to pass, or no room: a second place alone keeps no host.
func (p *packing) passSecondPlace(from *bin) *bin {
	if from.secondPlace == (autoscaling.Resources{}) {
		return nil
	}
	place := guest{Workload: &Workload{Size: from.secondPlace}, fits: besideClaims}
	for _, to := range p.bins {
		if to.accepts(place) {
			to.secondPlace = from.secondPlace
			return to
		}
	}
	return nil
}
