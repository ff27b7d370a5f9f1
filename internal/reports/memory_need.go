package reports

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// RecordMeasuresMemory records whether the groups of the provider get a measured need.
func RecordMeasuresMemory(tx *fsm.Tx, provider string, measures bool) {
	s := autoscaling.ProviderStore{Provider: provider, Time: tx.Now()}
	if was := tx.ProviderStore(provider); was != nil {
		s = *was
	}
	s.MeasuresMemory = measures
	tx.PutProviderStore(&s)
}

// ReportMemoryNeed stores the need that follows from that of the group as it was read, unless that has changed since.
func ReportMemoryNeed(tx *fsm.Tx, read *autoscaling.Group, need *autoscaling.MemoryNeed) {
	none := &autoscaling.MemoryNeed{}
	tx.ChangeGroup(read.UID, func(g *autoscaling.Group) bool {
		if *cmp.Or(g.MemoryNeed, none) != *cmp.Or(read.MemoryNeed, none) {
			return false
		}
		g.MemoryNeed = need
		return true
	})
}
