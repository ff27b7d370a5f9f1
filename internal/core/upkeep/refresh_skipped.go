package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// A refresh skips old instances that are protected without an end, or on standby. Its caller may have it wait for them instead.

// addSkipped counts an old instance that the refresh cannot replace, and keeps the first that it waits for.
func (t *RefreshTally) addSkipped(i *autoscaling.Instance, isProtected bool) {
	t.skipped++
	if t.awaited != "" || !t.f.Advances() || i.Origin == autoscaling.OriginAttached || i.HostLost {
		return
	}
	switch isOnStandby := !i.State.Counted(); {
	case isOnStandby && t.f.WaitsForStandby && i.WithdrawTime() == 0:
		t.awaited = note.RefreshWaitsForStandby(i.ID)
	case !isOnStandby && isProtected && t.f.WaitsForProtected:
		t.awaited = note.RefreshWaitsForUnprotect(i.ID)
	}
}

// onlyAwaitsSkipped reports whether the refresh has done all that it can without those instances.
func (d *refreshDecision) onlyAwaitsSkipped() bool {
	isUnderWay := len(d.canaries) > 0 || d.launching != nil || d.f.WaitTime != 0
	return d.awaited != "" && d.remaining == 0 && !isUnderWay
}

// awaitSkipped fails the refresh once it has replaced nothing for stallTimeout.
func (d *refreshDecision) awaitSkipped() *RefreshStep {
	limit := d.f.ProgressTime.Add(stallTimeout)
	if d.now >= limit && !d.hasProgressed(d.f) {
		return d.fail(note.RefreshStalled(d.awaited))
	}
	d.wakeAt(limit)
	return d.update(&RefreshStep{kind: stepBlock, message: d.awaited})
}
