package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// No reading shows what an instance wanted that the kernel has killed at its start. Its successors would be killed in the same
// place, and nobody would give way. So its version counts with a guess, but only until one of its instances has lasted.

// leastRaiseMiB is the least by which a killed instance needs more than its host had left.
const leastRaiseMiB = 32

// RecordStarvedStart follows a kill for the memory of the instance's host.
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
		if mib <= versions.StarvedNeed(g, v) {
			return false
		}
		g.StarvedStart = &autoscaling.StarvedStart{Digest: v.Digest, MiB: mib}
		return true
	})
}

// EndStarvedStart drops the guess of a version that has lasted.
func EndStarvedStart(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		isOver, _ := versions.StarvedStartIsOver(tx.Reader, g, tx.Now())
		if isOver {
			g.StarvedStart = nil
		}
		return isOver
	})
}
