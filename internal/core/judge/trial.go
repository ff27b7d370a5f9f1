package judge

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/outcome"
)

// A refresh that has not seen its version work succeeds nevertheless, and leaves the version on trial.

// trialFailures is the number of failures without a success from which a version on trial is reported.
const trialFailures = 5

// trialAtEnd returns the trial that the refresh leaves if it succeeds now. Where nothing counts outcomes, a version can show no
// more than that it serves.
func (j *judgment) trialAtEnd() autoscaling.Trial {
	if !j.g.TriesVersion(j.f) || j.hasWorked() {
		return autoscaling.NoTrial
	}
	goal := versions.MatchRefreshGoal(j.r, j.f)
	hasServed := len(j.serving) > 0 || versions.HasServed(j.r, j.g.UID, goal, j.f.StartTime)
	switch {
	case j.g.Desired == 0, !hasServed:
		return j.g.TrialWithoutInstance(j.f)
	case j.CountsRequests, j.tasks.readTime != autoscaling.Never:
		return autoscaling.TrialReports
	}
	return autoscaling.NoTrial
}

// followVersion returns the verdict on a group whose refresh does not advance. It stops nothing.
func followVersion(e Evidence, limits autoscaling.Rollout, now autoscaling.Time) Verdict {
	j := &judgment{Evidence: e, r: e.State, g: e.Group, f: e.Group.Refresh, limits: limits, now: now}
	j.keep = memoryOf(j.g)
	if j.f.Runs() || !j.f.IsOnTrial() && !j.mayProbe() {
		return Verdict{Keep: j.keep}
	}
	launch := assess.ConfigurationOf(j.r, j.g)
	if j.f.IsOnTrial() {
		j.keep.Trial = j.nextTrial(launch)
	}
	if launch != nil && j.keep.Trial != autoscaling.TrialAwaitsLaunch {
		j.probeLaunchVersion(launch.Digest)
	}
	return Verdict{Until: j.wake, Ask: j.ask, Keep: j.keep}
}

// nextTrial returns the state of the trial after the latest outcomes. launch may be nil.
func (j *judgment) nextTrial(launch *autoscaling.ConfigurationVersion) autoscaling.Trial {
	target := versions.MatchVersion(j.r, j.f.Target.Digest)
	var counts outcome.Counts
	for _, s := range slices.Concat(j.Requests, j.Tasks) {
		if target.Matches(s.Instance) {
			counts = counts.Plus(s.Sum())
		}
	}
	hasPool := len(j.g.Balancers) > 0 && !j.SeesOnlyConnections
	mayCount := hasPool || j.g.BusyCheck != nil && len(j.g.BusyCheck.Command) > 0
	switch {
	case launch == nil, launch.Digest != j.f.Target.Digest, hasSuccess(counts):
		return autoscaling.NoTrial
	case j.f.Trial == autoscaling.TrialAwaitsLaunch:
	case counts.Failed >= trialFailures:
		return autoscaling.TrialFailing
	case !mayCount && j.oldestServing(launch.Digest, j.r.Instances(j.g.UID)) != nil:
		return autoscaling.NoTrial
	}
	return j.f.Trial
}
