package hostplan

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// bin is a host with what a decision has put there.
type bin struct {
	*Host
	taken  autoscaling.Resources
	guests []guest
	leaves bool // it is needless, or being tried for that
}

// guest is an instance that is on a host only in the decision.
type guest struct {
	*Workload
	isExpected bool
}

// packing puts each instance into the first bin in which it fits.
type packing struct {
	*Input
	bins []*bin                // in the order in which they fill
	free autoscaling.Resources // in the bins that are open and stay

	byWorkload map[*Workload]*shelf
	byNeeds    map[string]*shelf
}

// shelf has the bins that may have room for workloads with equal needs, so that full ones are not searched again.
type shelf struct {
	bins []*bin
	seen int // of the packing's bins
}

func newPacking(in *Input) *packing {
	p := &packing{Input: in, byWorkload: map[*Workload]*shelf{}, byNeeds: map[string]*shelf{}}
	for n := range in.Hosts {
		p.add(&in.Hosts[n])
	}
	slices.SortFunc(p.bins, func(a, b *bin) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.share(), a.share()),
			cmp.Compare(b.NeedlessSince, a.NeedlessSince), cmp.Compare(a.ID, b.ID))
	})
	return p
}

func (p *packing) add(h *Host) *bin {
	b := &bin{Host: h, taken: h.Taken}
	p.bins, p.free = append(p.bins, b), p.free.Plus(b.free(), 1)
	return b
}

// rank is higher for hosts that are closer to leaving, so that a decision continues the one before.
func (h *Host) rank() int {
	switch {
	case h.Keeper != "", h.Busy != "" && h.NeedlessSince == 0:
		return 0
	case h.isEmpty() && h.NeedlessSince != 0:
		return 5
	case h.isEmpty():
		return 4
	case h.Emptying:
		return 3
	case h.NeedlessSince != 0:
		return 2
	}
	return 1
}

func (h *Host) isEmpty() bool { return len(h.Tenants) == 0 }

// share is the used part of the scarcer resource.
func (b *bin) share() float64 {
	return max(float64(b.taken.CPUMillis)/float64(limit(b.Capacity.CPUMillis)),
		float64(b.taken.MemoryMiB)/float64(limit(b.Capacity.MemoryMiB)))
}

func (b *bin) free() autoscaling.Resources {
	if b.Closed || b.leaves {
		return autoscaling.Resources{}
	}
	return autoscaling.Resources{
		CPUMillis: max(0, limit(b.Capacity.CPUMillis)-b.taken.CPUMillis),
		MemoryMiB: max(0, limit(b.Capacity.MemoryMiB)-b.taken.MemoryMiB),
	}
}

// limit turns 0, which is no limit, into a number.
func limit(capacity int64) int64 { return cmp.Or(capacity, math.MaxInt32) }

func (b *bin) hasRoom(w *Workload) bool {
	if b.leaves || !b.Capacity.Hold(b.taken.Plus(w.Size, 1)) {
		return false
	}
	return !w.OnePerHost || !slices.ContainsFunc(b.occupants(), func(g guest) bool { return g.Group == w.Group })
}

func (b *bin) occupants() []guest {
	all := make([]guest, 0, len(b.Tenants)+len(b.guests))
	for _, w := range b.Tenants {
		all = append(all, guest{Workload: w})
	}
	return append(all, b.guests...)
}

func (p *packing) shelfOf(w *Workload) *shelf {
	s := p.byWorkload[w]
	if s == nil {
		needs := fmt.Sprintf("%v %q %q %t", w.Size, w.Zones, w.Selector, w.FixedOnly)
		if w.OnePerHost {
			needs += w.Group
		}
		s = cmp.Or(p.byNeeds[needs], &shelf{})
		p.byWorkload[w], p.byNeeds[needs] = s, s
	}
	for _, b := range p.bins[s.seen:] {
		isAllowed := b.Kind == Fixed || !w.FixedOnly
		if isAllowed && !b.Closed && w.Suits(b.Shape) {
			s.bins = append(s.bins, b)
		}
	}
	s.seen = len(p.bins)
	return s
}

// skipFull drops the full bins at the front of the workload's shelf. What has filled them must not be taken back.
func (p *packing) skipFull(w *Workload) {
	for s := p.shelfOf(w); len(s.bins) > 0 && !s.bins[0].hasRoom(w); {
		s.bins = s.bins[1:]
	}
}

// place returns the bin that the guest is now in, or nil if none has room.
func (p *packing) place(g guest) *bin {
	for _, b := range p.shelfOf(g.Workload).bins {
		if b.hasRoom(g.Workload) {
			b.guests, b.taken, p.free = append(b.guests, g), b.taken.Plus(g.Size, 1), p.free.Plus(g.Size, -1)
			return b
		}
	}
	return nil
}

// takeBack undoes the last placement in the bin.
func (p *packing) takeBack(b *bin) {
	last := len(b.guests) - 1
	size := b.guests[last].Size
	b.guests, b.taken, p.free = b.guests[:last], b.taken.Plus(size, -1), p.free.Plus(size, 1)
}

func (p *packing) lacksSpare() bool {
	return p.free.CPUMillis < p.Settings.Spare.CPUMillis || p.free.MemoryMiB < p.Settings.Spare.MemoryMiB
}

func largestFirst(a, b *Workload) int {
	return cmp.Or(cmp.Compare(b.Size.MemoryMiB, a.Size.MemoryMiB), cmp.Compare(b.Size.CPUMillis, a.Size.CPUMillis))
}
