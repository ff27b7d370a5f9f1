package fsm

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// A user can query how a group's sizes (desired, in service, pending, min and max) have changed within HistoryRetention. Only
// changes are stored, so a steady group writes nothing. A step has the sizes from one change to the next, and a block is one
// record of consecutive steps. To bound a busy group's memory, old blocks are summarized: the steps of each five minutes
// become one step with their lowest, mean and highest values.

const (
	// blockSteps is the number of steps in a full block. Each change writes the newest block again, so longer blocks make
	// the log larger, while shorter ones take more memory.
	blockSteps = 20
	// exactBlocks is how many of a group's newest full blocks are not summarized.
	exactBlocks = 50
)

// sizeBlocks stores one series of blocks for each group.
var sizeBlocks = seriesKind[autoscaling.SizeBlock]{
	in:    func(st *state) *table[string, series[autoscaling.SizeBlock]] { return &st.sizes },
	key:   func(b *autoscaling.SizeBlock) key { return key{a: string(b.Group), n: uint64(b.Start)} },
	share: func(b, other *autoscaling.SizeBlock) { b.Group = other.Group },
}

// Sizes returns the present sizes of a group.
func (r Reader) Sizes(g *autoscaling.Group) autoscaling.Sizes {
	c := r.Counts(g.UID)
	return autoscaling.Sizes{g.Desired, c.Serving, c.Launching(), g.Min, g.Max}
}

// SizeSteps returns the group's steps, oldest first. The first may be older than HistoryRetention, and the last still holds.
func (r Reader) SizeSteps(group autoscaling.GroupPath) (steps []autoscaling.SizeStep) {
	for _, b := range r.sizeBlocks(group) {
		steps = b.AppendSteps(steps)
	}
	return steps
}

func (r Reader) sizeBlocks(group autoscaling.GroupPath) []*autoscaling.SizeBlock {
	return sizeBlocks.get(r.st, string(group), "")
}

// recordSizes makes the group's present sizes its last step. g is nil if the group is gone, and then its steps go too.
// The new step replaces any that begin now or later, so the steps stay in order even if the clock has gone back.
func (tx *Tx) recordSizes(group autoscaling.GroupPath, g *autoscaling.Group) {
	if g == nil {
		tx.deleteSizes(slices.Clone(tx.sizeBlocks(group)))
		return
	}
	now := tx.Now()
	oldest := max(0, now.Add(-autoscaling.HistoryRetention))
	tx.deleteSizes(sizeBlocks.outside(tx.sizeBlocks(group), uint64(oldest), uint64(now)))
	var buffer [blockSteps + 1]autoscaling.SizeStep
	steps := buffer[:0]
	if blocks := tx.sizeBlocks(group); len(blocks) > 0 {
		steps = blocks[len(blocks)-1].AppendSteps(steps)
	}
	next := tx.Sizes(g).StepAt(now)
	if n := len(steps); n > 0 && steps[n-1].Sizes == next.Sizes && steps[n-1].Start <= now {
		return
	}
	isFull := len(steps) >= blockSteps && steps[len(steps)-1].Start < now
	if isFull {
		tx.summarizeSizes(group)
		steps = steps[:0]
	}
	steps = slices.DeleteFunc(steps, func(s autoscaling.SizeStep) bool { return s.Start >= now })
	tx.put(kindSizes, autoscaling.NewSizeBlock(group, append(steps, next)))
}

// summarizeSizes summarizes the block before the newest exactBlocks. The summary is merged into the preceding block, which is
// a summary too, unless that has 2*blockSteps steps or more.
func (tx *Tx) summarizeSizes(group autoscaling.GroupPath) {
	blocks := tx.sizeBlocks(group)
	n := len(blocks) - exactBlocks - 1
	if n < 0 {
		return
	}
	var steps []autoscaling.SizeStep
	if n > 0 {
		steps = blocks[n-1].AppendSteps(nil)
	}
	if len(steps) >= 2*blockSteps {
		steps = nil
	}
	steps = autoscaling.SummarizeSteps(blocks[n].AppendSteps(steps), blocks[n+1].Start)
	tx.delete(kindSizes, sizeBlocks.key(blocks[n]))
	tx.put(kindSizes, autoscaling.NewSizeBlock(group, steps))
}

func (tx *Tx) deleteSizes(blocks []*autoscaling.SizeBlock) {
	for _, b := range blocks {
		tx.delete(kindSizes, sizeBlocks.key(b))
	}
}
