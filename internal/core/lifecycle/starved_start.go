package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// A start is starved if the kernel kills the instance because its host is out of memory. No measurement shows how much it needed,
// so its successors would be killed on the same host, and no other instance would make room. The group therefore records a guess
// of the version's need, until one of its instances has served for versions.ShortService.

// leastRaiseMiB is the least by which the guess exceeds the memory that the host had left.
const leastRaiseMiB = 32

// RecordStarvedStart raises the guess after such a kill to a quarter more than the host had left, at most to the host's memory.
// It ignores jobs, instances with a memory limit, and versions that have served long enough. Growth then waits for a measurement.
func RecordStarvedStart(tx *fsm.Tx, i *autoscaling.Instance) {
	h := tx.Host(i.Provider, i.Host)
	v := tx.ConfigurationVersion(i.Configuration, i.Version)
	if h == nil || v == nil || i.MemoryMiB > 0 || i.ID.IsJob() || tx.HostMemory(i.Provider, i.Host) == nil {
		return
	}
	if proof := versions.ProofTime(tx.Reader, i.Group, v.Digest); proof != autoscaling.Never && proof <= tx.Now() {
		return
	}
	left := admission.MemoryLeftFor(tx.Reader, h, i, tx.Now())
	mib := int32(min(left+max(left/4, leastRaiseMiB), h.UsableMemoryMiB()))
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.StarvedStart = &autoscaling.StarvedStart{Digest: v.Digest, MiB: max(mib, versions.StarvedNeed(g, v))}
		g.MeasuringSince = 0
		g.GrowthMeasured = false
		return true
	})
}

// EndStarvedStart drops the guess once its version has served long enough, or the group's desired capacity is 0.
func EndStarvedStart(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		isOver, _ := versions.StarvedStartIsOver(tx.Reader, g, tx.Now())
		if isOver {
			g.StarvedStart = nil
		}
		return isOver
	})
}
