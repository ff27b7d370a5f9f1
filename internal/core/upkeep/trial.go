package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// TrialChange is what a verdict has changed of the group's stored probe, and of the trial after its refresh.
type TrialChange struct {
	group    *autoscaling.Group
	baseline *autoscaling.ProbeBaseline
	trial    autoscaling.Trial
}

// TrialChange returns what RecordTrial has to write, or nil. Due has been called.
func (t *RefreshTally) TrialChange() *TrialChange {
	c := &TrialChange{group: t.g, baseline: t.Verdict.Keep.Baseline, trial: t.Verdict.Keep.Trial}
	hasOtherBaseline := c.baseline != nil && (t.g.ProbeBaseline == nil || *c.baseline != *t.g.ProbeBaseline)
	hasOtherTrial := t.f.IsOnTrial() && c.trial != t.f.Trial
	if !hasOtherBaseline && !hasOtherTrial {
		return nil
	}
	return c
}

// RecordTrial writes the change, unless the group's refresh has changed meanwhile. Then the next pass decides again.
func RecordTrial(tx *fsm.Tx, c *TrialChange) {
	tx.ChangeGroup(c.group.UID, func(g *autoscaling.Group) bool {
		was, is := c.group.Refresh, g.Refresh
		if (was == nil) != (is == nil) || is != nil && (is.ID != was.ID || is.Trial != was.Trial) {
			return false
		}
		g.ProbeBaseline = c.baseline
		if is.IsOnTrial() {
			g.SetTrial(c.trial)
		}
		return true
	})
}
