package reports

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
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

// leastRaiseMiB is the least by which a killed instance needs more than its host had left.
const leastRaiseMiB = 32

// raiseNeedAfterKill lets a version need more than its host had left for an instance that was killed in its first minute.
// No reading shows what such an instance wanted, so its successors would be killed in the same place, and nobody would give way.
func raiseNeedAfterKill(tx *fsm.Tx, i *autoscaling.Instance) {
	h, memory := tx.Host(i.Provider, i.Host), tx.HostMemory(i.Provider, i.Host)
	v := tx.ConfigurationVersion(i.Configuration, i.Version)
	if h == nil || memory == nil || v == nil || i.MemoryMiB > 0 || i.ID.IsJob() {
		return
	}
	own := memory.Of(i.ID)
	if own.Since != 0 && tx.Now().Sub(own.Since) >= lifecycle.ShortService {
		return
	}
	left := lifecycle.MemoryLeftFor(tx.Reader, h, i, tx.Now())
	mib := int32(min(left+max(left/4, leastRaiseMiB), h.UsableMemoryMiB()))
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		was := lifecycle.MeasuredNeed(g, v)
		if mib == 0 || was != nil && was.MiB >= mib {
			return false
		}
		need := autoscaling.MemoryNeed{MiB: mib, Time: tx.Now(), Provider: i.Provider, Digest: v.Digest, DeployTime: tx.Now(), FirstDayMiB: mib}
		if was == nil || g.MemoryNeed.Digest == v.Digest {
			g.MemoryNeed = &need
			return true
		}
		others := slices.DeleteFunc(slices.Clone(g.EarlierNeeds), func(n autoscaling.MemoryNeed) bool { return n.Digest == v.Digest })
		g.EarlierNeeds = slices.Insert(others, 0, need)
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
