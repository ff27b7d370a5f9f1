package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// PreDeployDue reports whether the group's preDeploy job can start now. It starts as soon as the version is named,
// also in a group of size 0, so that no wake has to wait for it.
func PreDeployDue(r fsm.Reader, g *autoscaling.Group) bool {
	if g.State != autoscaling.GroupActive || versions.PendingPreDeploy(r, g) == nil {
		return false
	}
	frozen := g.Refresh.Advances() && describeFreeze(g) != "" && r.Counts(g.UID).Live > 0
	held := frozen || admission.DescribeLaunchHold(g) != ""
	hasTurn := storage.RedoesPreDeployBeside(r, g) || admission.DescribePredecessor(r, g, "") == ""
	return !held && versions.RunningPreDeploy(r, g) == nil && hasTurn
}

// StartPreDeploy starts the job if it is still due. It fails if the configuration has moved to a provider without jobs.
func StartPreDeploy(tx *fsm.Tx, platform assess.Platform, group autoscaling.UID) {
	g := tx.Group(group)
	if g == nil || !PreDeployDue(tx.Reader, g) {
		return
	}
	j := lifecycle.StartPreDeploy(tx, g, versions.PendingPreDeploy(tx.Reader, g))
	if !platform.RunsJobs(j.Provider) {
		lifecycle.EndJob(tx, j, autoscaling.JobFailed, note.JobsUnsupported(j.Provider))
	}
}

// awaitsPreDeploy reports whether the refresh can do nothing before a preDeploy job has ended: its own, or that of an
// earlier refresh. The job has its own deadlines. An exclusive group first removes its instance.
func (t *RefreshTally) awaitsPreDeploy() bool {
	if versions.RunningPreDeploy(t.r, t.g) != nil {
		return true
	}
	hasToRemove := t.g.Exclusive && t.remaining > 0
	return !hasToRemove && versions.PendingPreDeploy(t.r, t.g) != nil
}

// lacksGap reports whether an exclusive group keeps an instance beside which its preDeploy job cannot run.
func (t *RefreshTally) lacksGap() bool {
	return t.g.Exclusive && t.r.Counts(t.g.UID).Counted > 0 && !storage.RedoesPreDeployBeside(t.r, t.g)
}
