package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// StartPreDeploy starts the group's preDeploy job with the version.
func StartPreDeploy(tx *fsm.Tx, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Instance {
	c := *g
	if !versions.RedoesPreDeploy(g) {
		renewPin(tx.Reader, &c, v) // the last job may have failed for a fault that a push to the tag has corrected
	}
	c.PreDeploys.JobIsUndone = false
	c.PreDeploys.Job = StartJob(tx, g, v, autoscaling.Job{Spec: *g.PreDeploy(), PreDeploy: true})
	if g.Refresh.Advances() {
		f := *g.Refresh
		f.PreDeployJob = c.PreDeploys.Job
		c.Refresh = &f
	}
	tx.PutGroup(&c)
	return tx.Instance(g.UID, c.PreDeploys.Job)
}

// PassPreDeploy lets versions with the digest launch without a job. g is the caller's own copy. The oldest digests
// are forgotten, except that to which the group may roll back.
func PassPreDeploy(g *autoscaling.Group, digest string) {
	g.PreDeploys.Undone = withoutDigest(g.PreDeploys.Undone, digest)
	if slices.Contains(g.PreDeploys.Passed, digest) {
		return
	}
	passed := append(slices.Clone(g.PreDeploys.Passed), digest)
	if len(passed) > assess.MaxFirstUse {
		oldest := slices.IndexFunc(passed, func(d string) bool { return g.Refresh == nil || d != g.Refresh.Source.Digest })
		passed = slices.Delete(passed, oldest, oldest+1)
	}
	g.PreDeploys.Passed = passed
}

// RepeatPreDeploy has a job with EachChange run again before the version with the digest launches. A version that
// instances still run is exempt: the group has never left it, and must be able to replace them. g is the caller's own
// copy.
func RepeatPreDeploy(r fsm.Reader, g *autoscaling.Group, digest string) {
	g.PreDeploys.Stale = false
	if !g.RepeatsPreDeploy() || versions.RunsContent(r, g, digest) {
		return
	}
	g.PreDeploys.Passed = withoutDigest(g.PreDeploys.Passed, digest)
}

func withoutDigest(digests []string, digest string) (others []string) {
	for _, other := range digests {
		if other != digest {
			others = append(others, other)
		}
	}
	return others
}

// DoubtPreDeploy marks a task of a restored state as stale. It starts no job: the version in the backup may be older
// than the data.
func DoubtPreDeploy(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		g.PreDeploys.Stale = repeatsAtSizeZero(g)
		return g.PreDeploys.Stale
	})
}

// concludePreDeploy lets the deploy go on, or stops it, when its job gets its result.
func concludePreDeploy(tx *fsm.Tx, j *autoscaling.Instance) {
	g := *tx.Group(j.Group)
	awaited := versions.DeployAwaits(tx.Reader, &g, j)
	succeeded := j.Job.Result == autoscaling.JobSucceeded
	switch {
	case succeeded && g.PreDeploys.JobIsUndone:
		awaited = false // the job stays due
	case succeeded:
		PassPreDeploy(&g, tx.ConfigurationVersion(j.Configuration, j.Version).Digest)
	case awaited:
		g.PreDeploys.Failure = note.PreDeployEnded(j.ID, string(j.Job.Result), j.Job.Reason)
	}
	if g.Refresh.Runs() {
		f := *g.Refresh
		f.ProgressTime = tx.Now()
		switch {
		case f.CancelAsked:
			f.State, f.HoldsBack, f.Progress, f.CancelAsked = autoscaling.RefreshCancelled, true, "", false
		case awaited:
			f.PreDeployJob = j.ID
			f.RedoesPreDeploy = false
			f = refreshAfterPreDeploy(tx, &g, f)
		}
		SetRefresh(tx, &g, f)
	}
	tx.PutGroup(&g)
	RemoveOldLaunches(tx, g.UID, assess.Portion)
}

// refreshAfterPreDeploy returns the refresh as it goes on from CANARY, in which it has waited for its job.
func refreshAfterPreDeploy(tx *fsm.Tx, g *autoscaling.Group, f autoscaling.RefreshStatus) autoscaling.RefreshStatus {
	failure := g.PreDeploys.Failure
	if shortage := g.UsedUpConnections(); shortage != "" && failure != "" {
		failure = note.RefreshLackedConnections(shortage, failure)
	}
	hasSource := f.Source.Digest != f.Target.Digest && !g.NeedsPreDeploy(f.Source.Digest)
	isFirstVersion := !hasSource && !versions.RedoesPreDeploy(g)
	expectsGap := g.Exclusive || g.ScalesToZero() || versions.IsBetweenInstances(tx.Reader, g) || versions.AwaitsTasks(tx.Reader, g)
	nothingServes := tx.Counts(g.UID).Serving == 0
	switch {
	case failure != "" && hasSource && g.Rollout.AutoRollback:
		return EnterRollback(f, failure, tx.Now())
	case failure != "":
		f.State, f.Cause, f.Progress, f.HoldsBack = autoscaling.RefreshFailed, failure, "", true
	case nothingServes && !expectsGap && hasSource:
		return versions.WithoutCanary(g, f)
	case nothingServes && isFirstVersion, nothingServes && !expectsGap: // the group has no other version to run
		f.State, f.Progress = autoscaling.RefreshSuccessful, note.RefreshNothingServes()
	case versions.OnlyRedoesPreDeploy(g) && !storage.StopsToRedoPreDeploy(tx.Reader, g):
		f.State = autoscaling.RefreshSuccessful
		f.Progress = ""
	case f.Fast:
		f.State, f.Promoted = autoscaling.RefreshReplacing, true
	case g.Exclusive:
		f.Promoted = true // the old version does not start on migrated data, unless the new one fails
	}
	return f
}

// UndoPreDeploys records that a volume of the namespace was restored or emptied, in all its groups but except.
func UndoPreDeploys(tx *fsm.Tx, namespace string, except autoscaling.UID) {
	if namespace == "" {
		return
	}
	for _, g := range slices.Collect(tx.Groups(namespace)) {
		switch {
		case g.PreDeploy() == nil, g.UID == except:
		case repeatsAtSizeZero(g) && versions.PendingPreDeploy(tx.Reader, g) == nil:
			DoubtPreDeploy(tx, g.UID)
		default:
			undone := *g
			j := versions.RunningPreDeploy(tx.Reader, g)
			undone.PreDeploys.JobIsUndone = j != nil && assess.JobMayHaveStarted(j)
			if !repeatsAtSizeZero(g) {
				undone.PreDeploys.Undone = g.PreDeploys.Passed
			}
			tx.PutGroup(&undone)
		}
	}
}

// repeatsAtSizeZero differs from IsTask: the job may have any command, and must have EachChange.
func repeatsAtSizeZero(g *autoscaling.Group) bool { return g.RepeatsPreDeploy() && g.Desired == 0 }

// ReopenPreDeploy makes an undone job due for a refresh to target, and returns that refresh's RedoesPreDeploy. A version
// that the group has left waits for the job like a new one. Any other stays free to launch, so that a job which fails
// blocks no repair. g is the caller's own copy, and launch what it has launched until now.
func ReopenPreDeploy(r fsm.Reader, g *autoscaling.Group, target, launch *autoscaling.ConfigurationVersion) bool {
	if !versions.IsUndone(g, target) || g.NeedsPreDeploy(target.Digest) {
		return false
	}
	if target.Digest == launch.Digest || versions.RunsContent(r, g, target.Digest) {
		return true
	}
	g.PreDeploys.Passed = withoutDigest(g.PreDeploys.Passed, target.Digest)
	return false
}
