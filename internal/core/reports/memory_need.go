package reports

import (
	"slices"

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

// ReportMemoryNeeds stores the needs that follow from those of the group as it was read, unless these have changed since.
func ReportMemoryNeeds(tx *fsm.Tx, read *autoscaling.Group, needs []autoscaling.MemoryNeed) {
	tx.ChangeGroup(read.UID, func(g *autoscaling.Group) bool {
		if !slices.Equal(g.MemoryNeeds(), read.MemoryNeeds()) {
			return false
		}
		if was := g.MemoryNeed; was != nil && was.Digest == needs[0].Digest && needs[0].MiB < was.MiB {
			g.MeasuringSince = 0 // what is left may be the peak of idle instances
			g.GrowthMeasured = false
		}
		g.MemoryNeed = new(needs[0])
		g.EarlierNeeds = append([]autoscaling.MemoryNeed(nil), needs[1:]...)
		return true
	})
}

// ReportGrowthMeasured ends the measurement that the group awaited as it was read. Its need must have been reported before.
func ReportGrowthMeasured(tx *fsm.Tx, read *autoscaling.Group) {
	tx.ChangeGroup(read.UID, func(g *autoscaling.Group) bool {
		if g.GrowthMeasured || g.MeasuringSince != read.MeasuringSince {
			return false
		}
		g.GrowthMeasured = true
		return true
	})
}

// ReportHostMemory stores the use of a host's containers, unless the host is gone.
func ReportHostMemory(tx *fsm.Tx, m *autoscaling.HostMemory) {
	if tx.Host(m.Provider, m.Host) != nil {
		tx.PutHostMemory(m)
	}
}

// ReportMemoryPressure records whether the host is short of memory. Its entity tag stays, since no caller has changed it.
func ReportMemoryPressure(tx *fsm.Tx, provider, host string, hasPressure bool) {
	was := tx.Host(provider, host)
	if was == nil || was.MemoryPressure == hasPressure {
		return
	}
	h := *was
	h.MemoryPressure = hasPressure
	tx.PutHost(&h)
}
