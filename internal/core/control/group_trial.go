package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// TryLaunchedVersion starts the refresh that judges a version on trial at its first launch. That refresh may end in a rollback
// which nobody has asked for. So where a rollback would be refused, or could meet data, the failures are only reported.
func (o Operations) TryLaunchedVersion(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		first := versions.FirstLaunchOnTrial(tx.Reader, g)
		if first == nil {
			return false
		}
		was := g.Refresh
		if _, err := o.rollbackSource(tx, g, was); err != nil || storage.MayHaveData(tx.Reader, g) {
			g.SetTrial(autoscaling.TrialReports)
			return true
		}
		f := autoscaling.RefreshStatus{
			ID: was.ID + 1, Source: was.Source, Target: was.Target, IsRetrial: true, Progress: note.RefreshTriesLaunch(was.ID),
			StartTime: first.CreateTime, ProgressTime: tx.Now(),
		}
		lifecycle.SetRefresh(tx, g, versions.WithoutCanary(g, f))
		return true
	})
}
