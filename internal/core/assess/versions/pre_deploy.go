package versions

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A group may have a preDeploy job, such as a database migration. It runs with the new version, and no instance of that version
// starts before it has succeeded. The version has then passed, and needs no further run. A rollback runs no job, and after a
// failure none starts before the next refresh. This file tells whether a deploy waits for the job, and when the job has to run
// again.

// PendingPreDeploy returns the version that the group is deploying, if its preDeploy job is still to start or to end.
// It returns nil while the deploy waits for the end of an alarm that an earlier refresh has raised.
func PendingPreDeploy(r fsm.Reader, g *autoscaling.Group) *autoscaling.ConfigurationVersion {
	goesBack := g.Refresh.Governs() && !g.Refresh.Advances()
	if g.PreDeploy() == nil || g.PreDeploys.Failure != "" || goesBack || g.Refresh.AwaitsAlarm() {
		return nil
	}
	v := assess.ConfigurationOf(r, AtRefreshGoal(g))
	isFirstRun := v != nil && g.NeedsPreDeploy(v.Digest)
	if isFirstRun || RedoesPreDeploy(g) {
		return v
	}
	return nil
}

// RunningPreDeploy returns the group's preDeploy job if it is under way, whatever its version.
func RunningPreDeploy(r fsm.Reader, g *autoscaling.Group) *autoscaling.Instance {
	if r.Counts(g.UID).Jobs == 0 {
		return nil
	}
	if j := r.Instance(g.UID, g.PreDeploys.Job); j != nil && j.JobIsUnderWay() {
		return j
	}
	return nil
}

// DeployAwaits reports whether the preDeploy job has the version that the group is deploying.
func DeployAwaits(r fsm.Reader, g *autoscaling.Group, j *autoscaling.Instance) bool {
	v := PendingPreDeploy(r, g)
	return v != nil && v.Digest == r.ConfigurationVersion(j.Configuration, j.Version).Digest
}

// A preDeploy job leaves its result in data, mostly in that of another group, such as a database. When a volume of the namespace
// is restored or emptied, the job has to run again. Only a refresh does that: a person may have restored the data in order to
// undo the job. The version may launch meanwhile.

// IsUndone reports whether replaced data has undone the result of the version's preDeploy job.
func IsUndone(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	return v != nil && g.PreDeploy() != nil && slices.Contains(g.PreDeploys.Undone, v.Digest)
}

// IsPreDeployStale reports whether a refresh would run the job again for the version that the group's settings name.
func IsPreDeployStale(r fsm.Reader, g *autoscaling.Group) bool {
	named, _ := assess.NamedVersion(r, g)
	awaitsRefresh := IsUndone(g, named) && PendingPreDeploy(r, g) == nil
	return g.PreDeploys.Stale || awaitsRefresh
}

// RedoesPreDeploy reports whether the group's refresh waits for another run of the job of a version that has passed before.
func RedoesPreDeploy(g *autoscaling.Group) bool {
	return g.PreDeploy() != nil && g.Refresh.Advances() && g.Refresh.RedoesPreDeploy
}

// OnlyRedoesPreDeploy reports whether the group's refresh repeats the preDeploy job, and has no other reason to replace an
// instance.
func OnlyRedoesPreDeploy(g *autoscaling.Group) bool {
	return RedoesPreDeploy(g) && !g.Refresh.All && g.Refresh.Source.Digest == g.Refresh.Target.Digest
}

// EarlierSource returns the value for f.EarlierSource; before is the previous refresh. If f only repeats a preDeploy job, that is
// the version from which f's target was deployed, so that a rollback can still return to it. Otherwise it is empty.
func EarlierSource(before, f *autoscaling.RefreshStatus) autoscaling.VersionRef {
	onlyRepeats := !f.All && f.Source.Digest == f.Target.Digest && before.Target.Digest == f.Target.Digest
	switch {
	case !onlyRepeats:
		return autoscaling.VersionRef{}
	case before.Is(autoscaling.RefreshSuccessful):
		return before.Source
	}
	return before.EarlierSource
}

// WithEarlierSource returns f as a rollback should see it. If f has ended and only repeated a preDeploy job, its Source becomes
// that of the deploy before it. Any other refresh is returned unchanged.
func WithEarlierSource(f autoscaling.RefreshStatus) autoscaling.RefreshStatus {
	if f.EarlierSource.Digest != "" && !f.Runs() {
		f.Source = f.EarlierSource
		f.EarlierSource = autoscaling.VersionRef{}
		f.HoldsBack = false
	}
	return f
}
