package hostplan

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
)

// bin is a host with what a decision has put there.
type bin struct {
	*Host
	taken autoscaling.Resources
	load  placement.Load

	placed   []instance
	leaves   bool      // it is needless, or being tried for that
	wanted   note.Note // why demand needs it
	position int       // in the packing
}

// instance is one that is on a host only in the decision.
type instance struct {
	*Workload
	isExpected bool
	beside     placement.Fit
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
	b := &bin{Host: h, load: h.Load, leaves: true, position: len(p.bins)}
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

func (h *Host) isEmpty() bool { return len(h.Movable) == 0 }

// share is the used part of the scarcer resource.
func (h *Host) share() float64 {
	used := h.Load.Total(h.Taken, placement.BesideNeeds)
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

func (b *bin) accepts(i instance) bool {
	isAllowed := b.Kind == Fixed || !i.FixedOnly
	if b.leaves || b.Closed || !isAllowed || !b.holds(i) || !i.Suits(b.Shape) {
		return false
	}
	return !i.OnePerHost || !slices.ContainsFunc(b.occupants(), func(other instance) bool { return other.Group == i.Group })
}

func (b *bin) occupants() []instance {
	all := make([]instance, 0, len(b.Movable)+len(b.placed))
	for _, w := range b.Movable {
		all = append(all, movingInstance(w))
	}
	return append(all, b.placed...)
}

// place returns the bin that the instance is now in, or nil if none from that position on accepts it.
func (p *packing) place(i instance, from int) *bin {
	need := spaceOf(i.Size)
	for n := p.index.find(from, need); n < len(p.bins); n = p.index.find(n+1, need) {
		if b := p.bins[n]; b.accepts(i) {
			b.placed = append(b.placed, i)
			b.load = b.load.With(i.NeedMiB)
			p.update(b, b.taken.Plus(i.Size, 1), false)
			return b
		}
	}
	return nil
}

// takeBack undoes the last placement in the bin.
func (p *packing) takeBack(b *bin) {
	last := len(b.placed) - 1
	p.update(b, b.taken.Plus(b.placed[last].Size, -1), false)
	b.load = b.load.With(-b.placed[last].NeedMiB)
	b.placed = b.placed[:last]
}

func (p *packing) lacksSpare() bool {
	return p.free.CPUMillis < p.Settings.Spare.CPUMillis || p.free.MemoryMiB < p.Settings.Spare.MemoryMiB
}

func largestFirst(a, b *Workload) int {
	return cmp.Or(cmp.Compare(b.Size.MemoryMiB+b.NeedMiB, a.Size.MemoryMiB+a.NeedMiB), cmp.Compare(b.Size.CPUMillis, a.Size.CPUMillis))
}
