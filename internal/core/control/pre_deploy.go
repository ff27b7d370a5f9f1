package control

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// checkGroupJobs checks the group's preDeploy if it changes, and all its commands if they get another configuration.
func (o Operations) checkGroupJobs(tx *fsm.Tx, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	if err := cmp.Or(checkBackupMethod(g, old), o.checkBackupCommands(tx, g, old), o.checkBusyCommand(tx, g, old)); err != nil {
		return err
	}
	if err := o.checkKeepsHookJobs(tx, g, old); err != nil {
		return err
	}
	hasJobs := g.PreDeploy() != nil
	changed := hasJobs && !reflect.DeepEqual(g.PreDeploy(), old.PreDeploy())
	for t := range tx.ScheduledTasks(g.UID) {
		hasJobs = hasJobs || t.Job != nil
	}
	if moved := hasJobs && g.Configuration.ID != old.Configuration.ID; !changed && !moved {
		return nil
	}
	named := *g
	named.Refresh = nil
	return o.checkJobsAllowed(tx, &named)
}

// followPreDeploy exempts the versions that have served from a preDeploy that the group gets now. A version that was
// rolled back, or whose launches fail, may have lacked just that job. g is the caller's own copy.
func followPreDeploy(r fsm.Reader, was, g *autoscaling.Group) {
	g.PreDeploys.Stale = g.PreDeploys.Stale && g.RepeatsPreDeploy()
	if g.PreDeploy() == nil {
		g.PreDeploys.Failure = ""
	}
	if g.PreDeploy() == nil || was.PreDeploy() != nil {
		return
	}
	used := storage.VersionsInUse(r, was)
	for _, use := range slices.Backward(was.FirstUse) {
		used = append(used, r.ConfigurationVersion(use.Configuration, use.Version))
	}
	failed := failedDigest(r, was)
	for _, v := range slices.Backward(used) {
		if v != nil && v.Digest != failed {
			lifecycle.PassPreDeploy(g, v.Digest)
		}
	}
}

// followStop makes the job due in a group that becomes a task. In its instances, the command may never have reached
// its end. g is the caller's own copy, which does not have the new desired capacity yet.
func followStop(was, g *autoscaling.Group, desired int32) {
	isTask := g.RepeatsPreDeploy() && g.PreDeploy().OwnCommand
	if isTask && !was.IsTask() && desired == 0 {
		g.PreDeploys.Passed = nil
	}
}

// failedDigest returns the digest of the version whose deploy has failed last; "": the last deploy has not.
func failedDigest(r fsm.Reader, g *autoscaling.Group) string {
	launch := assess.ConfigurationOf(r, g)
	switch f := g.Refresh; {
	case launch == nil, f.Advances():
	case f.Governs() && f.Target.Digest != launch.Digest:
		return f.Target.Digest
	case !f.Governs() && g.LaunchFailures > 0 && r.Counts(g.UID).Serving == 0:
		return launch.Digest
	}
	return ""
}

// deferCancel lets a refresh end with the preDeploy job whose command may be running, and reports whether there is one.
func deferCancel(tx *fsm.Tx, g *autoscaling.Group, why note.Note) bool {
	j := versions.RunningPreDeploy(tx.Reader, g)
	if j == nil || j.Job.Result != "" || !assess.JobMayHaveStarted(j) {
		return false
	}
	f := *g.Refresh
	f.CancelAsked, f.Cause = true, cmp.Or(f.Cause, why)
	lifecycle.SetRefresh(tx, g, f)
	return true
}
