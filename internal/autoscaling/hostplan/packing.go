package hostplan

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// bin is a host with what a decision has put there.
type bin struct {
	*Host
	taken autoscaling.Resources
	// claimed and secondPlace start as those of the host.
	claimed, secondPlace autoscaling.Resources

	guests   []guest
	leaves   bool      // it is needless, or being tried for that
	wanted   note.Note // why demand needs it
	position int       // in the packing
}

// guest is an instance that is on a host only in the decision.
type guest struct {
	*Workload
	isExpected bool
	fits       strictness
}

// packing puts each instance into the first bin in which it fits.
type packing struct {
	*Input
	bins  []*bin                // in the order in which they fill
	free  autoscaling.Resources // in the bins that are open and stay
	next  autoscaling.Time      // see Decision
	index index
}

func newPacking(in *Input) *packing {
	order := make([]int, len(in.Hosts))
	for n := range order {
		order[n] = n
	}
	slices.SortFunc(order, func(m, n int) int {
		a, b := &in.Hosts[m], &in.Hosts[n]
		return cmp.Or(a.rank()-b.rank(), cmp.Compare(b.share(), a.share()), m-n)
	})
	p := &packing{Input: in}
	for _, n := range order {
		p.add(&in.Hosts[n])
	}
	return p
}

func (p *packing) add(h *Host) {
	if len(p.bins) == p.index.leaves() {
		p.index = make(index, 2<<bits.Len(uint(max(len(p.bins), len(p.Hosts)))))
		for _, b := range p.bins {
			p.index.set(b.position, b.free())
		}
	}
	b := &bin{Host: h, claimed: h.Claimed, secondPlace: h.SecondPlace, leaves: true, position: len(p.bins)}
	p.bins = append(p.bins, b)
	p.update(b, h.Taken, false)
}

// update is the only way in which the free capacity of a bin changes.
func (p *packing) update(b *bin, taken autoscaling.Resources, leaves bool) {
	before := b.free()
	b.taken, b.leaves = taken, leaves
	after := b.free()
	p.free = p.free.Plus(before, -1).Plus(after, 1)
	p.index.set(b.position, after)
}

// rank is lower for hosts that fill first. It ignores verdicts, or recording one would change the next decision.
func (h *Host) rank() int {
	switch {
	case h.Kind == Fixed:
		return 0
	case h.Kind == Coming:
		return 4
	case h.Keeper != "", h.Busy != "":
		return 1
	case h.isEmpty():
		return 3
	}
	return 2
}

func (h *Host) isEmpty() bool { return len(h.Tenants) == 0 }

// share is the used part of the scarcer resource.
func (h *Host) share() float64 {
	used := h.Taken.Plus(h.Claimed, 1)
	return max(float64(used.CPUMillis)/float64(limit(h.Capacity.CPUMillis)),
		float64(used.MemoryMiB)/float64(limit(h.Capacity.MemoryMiB)))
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

func (b *bin) accepts(g guest) bool {
	isAllowed := b.Kind == Fixed || !g.FixedOnly
	if b.leaves || b.Closed || !isAllowed || !b.holds(g) || !g.Suits(b.Shape) {
		return false
	}
	return !g.OnePerHost || !slices.ContainsFunc(b.occupants(), func(other guest) bool { return other.Group == g.Group })
}

func (b *bin) occupants() []guest {
	all := make([]guest, 0, len(b.Tenants)+len(b.guests))
	for _, w := range b.Tenants {
		all = append(all, tenantOf(w))
	}
	return append(all, b.guests...)
}

// place returns the bin that the guest is now in, or nil if none from that position on accepts it.
func (p *packing) place(g guest, from int) *bin {
	need := spaceOf(g.Size)
	for n := p.index.find(from, need); n < len(p.bins); n = p.index.find(n+1, need) {
		if b := p.bins[n]; b.accepts(g) {
			b.guests = append(b.guests, g)
			b.claimed = b.claimed.Plus(g.claim(), 1)
			p.update(b, b.taken.Plus(g.Size, 1), false)
			return b
		}
	}
	return nil
}

// takeBack undoes the last placement in the bin.
func (p *packing) takeBack(b *bin) {
	last := len(b.guests) - 1
	p.update(b, b.taken.Plus(b.guests[last].Size, -1), false)
	b.claimed = b.claimed.Plus(b.guests[last].claim(), -1)
	b.guests = b.guests[:last]
}

func (p *packing) lacksSpare() bool {
	return p.free.CPUMillis < p.Settings.Spare.CPUMillis || p.free.MemoryMiB < p.Settings.Spare.MemoryMiB
}

func largestFirst(a, b *Workload) int {
	return cmp.Or(cmp.Compare(b.Size.MemoryMiB+b.NeedMiB, a.Size.MemoryMiB+a.NeedMiB), cmp.Compare(b.Size.CPUMillis, a.Size.CPUMillis))
}
