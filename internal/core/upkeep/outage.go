package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// ShortenDue reports whether ShortenPauses has something to write.
func ShortenDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	return hasLongBackoff(r, g, now) || len(hostsToRetry(r, g, now)) > 0
}

// ShortenPauses limits the stored pauses that keep a group down to admission.OutagePause; see admission.RetriesOften.
// The failures still count, so the pauses are long again once something serves.
func ShortenPauses(tx *fsm.Tx, group autoscaling.UID) {
	g := tx.Group(group)
	if g == nil {
		return
	}
	now := tx.Now()
	for _, was := range hostsToRetry(tx.Reader, g, now) {
		h := *was
		h.RetryTime = now.Add(admission.OutagePause)
		tx.PutHost(&h)
	}
	if !hasLongBackoff(tx.Reader, g, now) {
		return
	}
	backoffs := slices.Clone(g.Backoffs)
	for n, b := range backoffs {
		if outlastsOutagePause(b.Until, now) {
			failed := min(now, b.Until.Add(-placement.LaunchDelay(&b, group)))
			backoffs[n].Until = failed.Add(admission.PauseOf(tx.Reader, g, b))
		}
	}
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		g.Backoffs = backoffs
		return true
	})
}

func outlastsOutagePause(until, now autoscaling.Time) bool {
	return until > now.Add(admission.OutagePause)
}

func hasLongBackoff(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	isLong := func(b autoscaling.Backoff) bool { return outlastsOutagePause(b.Until, now) }
	return slices.ContainsFunc(g.Backoffs, isLong) && admission.RetriesOften(r, g)
}

// hostsToRetry returns the degraded hosts whose long pause keeps the group down, because no other host has room.
func hostsToRetry(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) []*autoscaling.Host {
	waitsForRoom := assess.HasCondition(g, autoscaling.ConditionNoCapacity)
	if !waitsForRoom || assess.LaunchingCount(r.Counts(g.UID)) > 0 || !admission.RetriesOften(r, g) {
		return nil
	}
	isShort := func(h *autoscaling.Host) bool { return !outlastsOutagePause(h.RetryTime, now) }
	return slices.DeleteFunc(admission.FreeHosts(r, g), isShort)
}
