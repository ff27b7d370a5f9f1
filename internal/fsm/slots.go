package fsm

import (
	"bytes"
	"iter"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// What rules have learned and the history of groups are written once a slot. They are not part of a group's shard and
// have no topic, so that a write leads to no pass over the group.

// slotTables has the part of the state with these records.
type slotTables struct {
	models table[string, *autoscaling.RuleModel]        // by group, rule
	series table[string, series[autoscaling.SlotBlock]] // by group, rule; the rule of a group's history is empty
}

var ruleModels = flat(
	func(st *state) *table[string, *autoscaling.RuleModel] { return &st.models },
	func(m *autoscaling.RuleModel) key { return groupChild(m.Group, m.Rule) },
)

var slotBlocks = seriesKind[autoscaling.SlotBlock]{
	in:    func(st *state) *table[string, series[autoscaling.SlotBlock]] { return &st.series },
	key:   blockKey,
	share: func(b, other *autoscaling.SlotBlock) { b.Group, b.Rule = other.Group, other.Rule },
}

func blockKey(b *autoscaling.SlotBlock) key { return key{a: string(b.Group), b: b.Rule, n: b.Number} }

// blocks returns the blocks of a series. The slice is valid until the next write to it.
func (st *state) blocks(group autoscaling.UID, rule string) []*autoscaling.SlotBlock {
	return slotBlocks.get(st, string(group), rule)
}

// Learned returns what a rule had learned at the end of its last slot, or nil.
func (r Reader) Learned(group autoscaling.UID, rule string) *autoscaling.Learned {
	if m, _ := r.st.models.get(name(string(group), rule)); m != nil {
		return &m.Learned
	}
	return nil
}

// LearnedSlots returns the slots of a rule with their starts, oldest first. Gaps are left out. They cover
// LearnedRetention before the newest one, and up to a block more.
func (r Reader) LearnedSlots(group autoscaling.UID, rule string) iter.Seq2[autoscaling.Time, autoscaling.LearnedSlot] {
	return func(yield func(autoscaling.Time, autoscaling.LearnedSlot) bool) {
		for _, b := range slices.Clone(r.st.blocks(group, rule)) {
			for start, s := range b.LearnedSlots() {
				if !yield(start, s) {
					return
				}
			}
		}
	}
}

// History returns the slots of a group, oldest first. Gaps are left out. They cover HistoryRetention before the newest
// one, and up to a block more.
func (r Reader) History(group autoscaling.UID) iter.Seq[autoscaling.HistorySlot] {
	return under(slices.All(slices.Clone(r.st.blocks(group, ""))), (*autoscaling.SlotBlock).HistorySlots)
}

// HeldAtMaxSince returns since when the group's rules had asked for more than max_size at the end of the last slot. It
// returns 0 if they had not, or if the history ends more than two slots before now.
func (r Reader) HeldAtMaxSince(group autoscaling.UID, now autoscaling.Time) autoscaling.Time {
	blocks := r.st.blocks(group, "")
	if len(blocks) == 0 || blocks[len(blocks)-1].AtMax == 0 {
		return 0
	}
	newest, end := blocks[len(blocks)-1], autoscaling.Time(0)
	for s := range newest.HistorySlots() {
		end = s.Start.Add(autoscaling.Slot)
	}
	if now.Sub(end).Abs() > 2*autoscaling.Slot {
		return 0
	}
	return end.Add(-newest.AtMax)
}

// PutLearned records what a rule has learned, besides its slots.
func (tx *Tx) PutLearned(group autoscaling.UID, rule string, l autoscaling.Learned) {
	tx.put(kindModel, &autoscaling.RuleModel{Group: group, Rule: rule, Learned: l})
}

// PutLearnedSlot makes the slot the newest one of a rule.
func (tx *Tx) PutLearnedSlot(group autoscaling.UID, rule string, start autoscaling.Time, s autoscaling.LearnedSlot) {
	was := tx.trimSeries(group, rule, start, autoscaling.LearnedRetention)
	var data []byte
	for at, earlier := range was.LearnedSlots() {
		if at < start {
			data = autoscaling.AppendLearnedSlot(data, at, earlier)
		}
	}
	data = bytes.Clone(autoscaling.AppendLearnedSlot(data, start, s))
	tx.put(kindSlots, &autoscaling.SlotBlock{Group: group, Rule: rule, Number: was.Number, Data: data})
}

// PutHistorySlot makes the slot the newest one of a group. atMax is for how long max_size has held the group at its end.
// A slot that is put again keeps its highest load.
func (tx *Tx) PutHistorySlot(group autoscaling.UID, s autoscaling.HistorySlot, atMax time.Duration) {
	was := tx.trimSeries(group, "", s.Start, autoscaling.HistoryRetention)
	next := &autoscaling.SlotBlock{Group: group, Number: was.Number, AtMax: atMax}
	for earlier := range was.HistorySlots() {
		if earlier.Start < s.Start {
			next.AppendHistorySlot(earlier)
		}
		if earlier.Start == s.Start && earlier.PeakLoad > s.PeakLoad {
			s.PeakLoad = earlier.PeakLoad
		}
	}
	next.AppendHistorySlot(s)
	next.Data = bytes.Clone(next.Data)
	next.Peaks = bytes.Clone(next.Peaks)
	tx.put(kindSlots, next)
}

// trimSeries deletes the blocks that are too old for a series whose newest slot has the start, and later ones, which
// exist after replicated time was set back. It returns the slot's block, or an empty one.
func (tx *Tx) trimSeries(group autoscaling.UID, rule string, start autoscaling.Time, retention time.Duration) *autoscaling.SlotBlock {
	first, last := autoscaling.BlockOf(start.Add(-retention)), autoscaling.BlockOf(start)
	current := &autoscaling.SlotBlock{Number: last}
	for _, b := range slices.Clone(tx.st.blocks(group, rule)) {
		switch {
		case b.Number == last:
			current = b
		case b.Number < first || b.Number > last:
			tx.delete(kindSlots, blockKey(b))
		}
	}
	return current
}

// deleteSlots deletes what a rule has learned or, if the rule is empty, the group's history.
func (tx *Tx) deleteSlots(group autoscaling.UID, rule string) {
	tx.delete(kindModel, groupChild(group, rule))
	for _, b := range slices.Clone(tx.st.blocks(group, rule)) {
		tx.delete(kindSlots, blockKey(b))
	}
}

// DeleteHistory deletes the slots of a group's history.
func (tx *Tx) DeleteHistory(group autoscaling.UID) { tx.deleteSlots(group, "") }

// slots checks that nothing outlives its rule or group, and that no series exceeds its retention.
func (c *check) slots() {
	c.where = "slots"
	for _, m := range c.st.models.all(c.st.mutable) {
		c.must(c.Rule(m.Group, m.Rule) != nil, "rule %s of group %s has a model, but does not exist", m.Rule, m.Group)
	}
	for _, s := range c.st.series.all(c.st.mutable) {
		oldest, newest := s.records[0], s.records[len(s.records)-1]
		g := c.Group(newest.Group)
		c.must(g != nil && g.State != autoscaling.GroupDeleted && (newest.Rule == "" || c.Rule(g.UID, newest.Rule) != nil),
			"series %q of group %s belongs to nothing", newest.Rule, newest.Group)
		c.must(newest.Number-oldest.Number <= uint64(autoscaling.HistoryRetention/autoscaling.BlockLength),
			"series %q of group %s has the blocks %d to %d", newest.Rule, newest.Group, oldest.Number, newest.Number)
	}
}
