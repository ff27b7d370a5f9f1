package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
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
	if proof := proofTime(tx.Reader, i.Group, v.Digest); proof != autoscaling.Never && proof <= tx.Now() {
		return
	}
	left := memoryLeftFor(tx.Reader, h, i, tx.Now())
	mib := int32(min(left+max(left/4, leastRaiseMiB), h.UsableMemoryMiB()))
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		if mib <= starvedNeed(g, v) {
			return false
		}
		g.StarvedStart = &autoscaling.StarvedStart{Digest: v.Digest, MiB: mib}
		return true
	})
}

// proofTime returns when the oldest instance of the version in service has lasted; Never if it has none.
func proofTime(r fsm.Reader, group autoscaling.UID, digest string) (proof autoscaling.Time) {
	version := MatchVersion(r, digest)
	for i := range r.Instances(group) {
		if i.State == autoscaling.InService && !i.Stopped && version.Matches(i) {
			proof = autoscaling.Earliest(proof, i.StateTime.Add(ShortService))
		}
	}
	return proof
}

func starvedNeed(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) int32 {
	if g.StarvedStart == nil || g.StarvedStart.Digest != v.Digest {
		return 0
	}
	return g.StarvedStart.MiB
}

// StarvedStartIsOver reports whether EndStarvedStart has something to write, and when to check again; 0: when something changes.
func StarvedStartIsOver(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (bool, autoscaling.Time) {
	if g.StarvedStart == nil {
		return false, 0
	}
	proof := proofTime(r, g.UID, g.StarvedStart.Digest)
	if proof != autoscaling.Never && proof <= now || g.Desired == 0 {
		return true, 0
	}
	return false, proof
}

// EndStarvedStart drops the guess of a version that has lasted.
func EndStarvedStart(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		isOver, _ := StarvedStartIsOver(tx.Reader, g, tx.Now())
		if isOver {
			g.StarvedStart = nil
		}
		return isOver
	})
}
