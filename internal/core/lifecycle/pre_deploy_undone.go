package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A preDeploy job leaves its result in data, mostly in that of another group. When the data is replaced, the job has to
// run again. Only a refresh does that: a person may have restored the data in order to undo the job.

// UndoPreDeploys records that a volume of the namespace was restored or emptied, in all its groups but except.
func UndoPreDeploys(tx *fsm.Tx, namespace string, except autoscaling.UID) {
	if namespace == "" {
		return
	}
	for _, g := range slices.Collect(tx.Groups(namespace)) {
		switch {
		case g.PreDeploy() == nil, g.UID == except:
		case repeatsAtSizeZero(g) && PendingPreDeploy(tx.Reader, g) == nil:
			DoubtPreDeploy(tx, g.UID)
		default:
			undone := *g
			j := RunningPreDeploy(tx.Reader, g)
			undone.PreDeploys.JobIsUndone = j != nil && JobMayHaveStarted(j)
			if !repeatsAtSizeZero(g) {
				undone.PreDeploys.Undone = g.PreDeploys.Passed
			}
			tx.PutGroup(&undone)
		}
	}
}

// repeatsAtSizeZero differs from IsTask: the job may have any command, and must have EachChange.
func repeatsAtSizeZero(g *autoscaling.Group) bool { return g.RepeatsPreDeploy() && g.Desired == 0 }

func isUndone(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	return v != nil && g.PreDeploy() != nil && slices.Contains(g.PreDeploys.Undone, v.Digest)
}

// IsPreDeployStale reports whether a refresh would run the job again for the version that the group names.
func IsPreDeployStale(r fsm.Reader, g *autoscaling.Group) bool {
	named, _ := NamedVersion(r, g)
	awaitsRefresh := isUndone(g, named) && PendingPreDeploy(r, g) == nil
	return g.PreDeploys.Stale || awaitsRefresh
}

// ReopenPreDeploy makes an undone job due for a refresh to target, and returns that refresh's RedoesPreDeploy. A version
// that the group has left waits for the job like a new one. Any other stays free to launch, so that a job which fails
// blocks no repair. g is the caller's own copy, and launch what it has launched until now.
func ReopenPreDeploy(r fsm.Reader, g *autoscaling.Group, target, launch *autoscaling.ConfigurationVersion) bool {
	if !isUndone(g, target) || g.NeedsPreDeploy(target.Digest) {
		return false
	}
	if target.Digest == launch.Digest || runsContent(r, g, target.Digest) {
		return true
	}
	g.PreDeploys.Passed = withoutDigest(g.PreDeploys.Passed, target.Digest)
	return false
}

// RedoesPreDeploy reports whether the group's refresh waits for another run of the job of a version that may launch.
func RedoesPreDeploy(g *autoscaling.Group) bool {
	return g.PreDeploy() != nil && g.Refresh.Advances() && g.Refresh.RedoesPreDeploy
}

// onlyRedoesPreDeploy reports whether that refresh has no other reason to replace an instance.
func onlyRedoesPreDeploy(g *autoscaling.Group) bool {
	return RedoesPreDeploy(g) && !g.Refresh.All && g.Refresh.Source.Digest == g.Refresh.Target.Digest
}

// RedoesPreDeployBeside reports whether that job runs beside the instance of an exclusive group.
func RedoesPreDeployBeside(r fsm.Reader, g *autoscaling.Group) bool {
	return onlyRedoesPreDeploy(g) && RunsJobsBeside(r, g)
}

// StopsToRedoPreDeploy reports whether an exclusive group removes its instance for that job, as in any deploy.
func StopsToRedoPreDeploy(r fsm.Reader, g *autoscaling.Group) bool {
	return g.Exclusive && RedoesPreDeploy(g) && !RedoesPreDeployBeside(r, g)
}

// EarlierSource returns that field for the refresh f, which runs a preDeploy job and follows before.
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

// WithEarlierSource returns an ended refresh that has only repeated a job as the deploy that a rollback takes back.
// It returns any other unchanged.
func WithEarlierSource(f autoscaling.RefreshStatus) autoscaling.RefreshStatus {
	if f.EarlierSource.Digest != "" && !f.Runs() {
		f.Source = f.EarlierSource
		f.EarlierSource = autoscaling.VersionRef{}
		f.HoldsBack = false
	}
	return f
}
