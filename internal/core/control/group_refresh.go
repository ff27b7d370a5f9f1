package control

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RefreshGroupRequest asks to replace a group's instances by ones of the version that it names.
type RefreshGroupRequest struct {
	Caller
	Name GroupName
	All  bool // also instances of that version
	Fast bool // without canaries and waits

	Warmup    time.Duration // see autoscaling.RefreshStatus
	SkipTrial bool

	WaitForProtected, WaitForStandby bool
}

func (req RefreshGroupRequest) isLike(f *autoscaling.RefreshStatus) bool {
	waitsAlike := f.WaitsForProtected == req.WaitForProtected && f.WaitsForStandby == req.WaitForStandby
	return f.All == req.All && f.Fast == req.Fast && waitsAlike
}

// RefreshGroup starts a refresh, and cancels a running one.
func (o Operations) RefreshGroup(tx *fsm.Tx, req RefreshGroupRequest) (*autoscaling.Group, error) {
	return changeRefresh(tx, req.Name, func(g *autoscaling.Group) error {
		if g.State == autoscaling.GroupPaused {
			return autoscaling.Refusal(autoscaling.GroupIsPaused, note.GroupPaused(g.ID))
		}
		named, problem := o.usableVersion(tx.Reader, g, assess.NamedVersion)
		if problem != nil {
			return problem
		}
		if f := g.Refresh; f.Advances() && !f.CancelAsked && !versions.IsPreDeployStale(tx.Reader, g) &&
			f.Target.Digest == named.Digest && req.isLike(f) {
			return autoscaling.Errorf(autoscaling.NoChange, "refresh %d to %s is running already", f.ID, f.Target)
		}
		if g.PreDeploys.Stale {
			lifecycle.RepeatPreDeploy(tx.Reader, g, named.Digest)
		}
		if !startRefresh(tx, g, named, assess.ConfigurationOf(tx.Reader, g), req) {
			return autoscaling.Errorf(autoscaling.NoChange,
				"all instances of group %s have the content of %s; a refresh with all replaces them nevertheless",
				g.ID, assess.RefOf(tx.Reader, named))
		}
		g.Refresh.Warmup = req.Warmup // the record is new, and not yet shared
		if req.SkipTrial {
			g.Refresh.SkipsTrial = true
			g.Refresh.Trial = autoscaling.NoTrial
		}
		return nil
	})
}

// ContinueRefresh ends the present wait of the group's refresh.
func (o Operations) ContinueRefresh(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	return changeRefresh(tx, req.Name, func(g *autoscaling.Group) error {
		if g.Refresh.AwaitsAlarm() {
			f := *g.Refresh
			lifecycle.EndAlarmHold(&f, note.RefreshApproved(req.name()), tx.Now())
			lifecycle.SetRefresh(tx, g, f)
			return nil
		}
		if g.Refresh == nil || g.Refresh.WaitTime == 0 {
			return wrongRefreshState(g, "is at no canary wait, checkpoint or bake time")
		}
		f := *g.Refresh
		f.Approved, f.Progress = true, note.RefreshApproved(req.name())
		lifecycle.SetRefresh(tx, g, f)
		return nil
	})
}

// CancelRefresh ends the group's refresh where it is. Its canaries leave.
func (o Operations) CancelRefresh(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	return changeRefresh(tx, req.Name, func(g *autoscaling.Group) error {
		if !g.Refresh.Runs() {
			return wrongRefreshState(g, "has ended")
		}
		if why := note.RefreshCancelledBy(req.name()); !deferCancel(tx, g, why) {
			cancelRefresh(tx, g, why, true)
		}
		return nil
	})
}

// RollbackGroup takes the group's newest refresh back to its source, even if it has ended.
func (o Operations) RollbackGroup(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	return changeRefresh(tx, req.Name, func(g *autoscaling.Group) error {
		f := g.Refresh
		if f == nil {
			return autoscaling.Errorf(autoscaling.NoChange, "group %s has had no refresh, so there is nothing to go back to; "+
				"to run an earlier version, name it in the group's configuration", g.ID)
		}
		f = new(versions.WithEarlierSource(*f))
		source, err := o.rollbackSource(tx, g, f)
		if err != nil {
			return err
		}
		checkVolumes := o.Ownership.GuardVolumes(tx, g)
		lifecycle.SetRefresh(tx, g, lifecycle.EnterRollback(*f, note.RefreshRolledBackBy(req.name()), tx.Now()))
		if why := admission.VolumeRequest(tx.Reader, g, source).DroppedObstacle(); why != "" {
			return autoscaling.Refusal(autoscaling.WrongState, why)
		}
		return checkVolumes(g)
	})
}

// rollbackSource returns the version to which the group's refresh f goes back, or why it cannot.
func (o Operations) rollbackSource(
	tx *fsm.Tx, g *autoscaling.Group, f *autoscaling.RefreshStatus,
) (*autoscaling.ConfigurationVersion, error) {
	source := tx.ConfigurationVersion(f.Source.Configuration, f.Source.Version)
	launch := assess.ConfigurationOf(tx.Reader, g)
	switch {
	case f.State == autoscaling.RefreshRollingBack:
		return nil, autoscaling.Errorf(autoscaling.NoChange, "refresh %d is already rolling back to %s", f.ID, f.Source)
	case source == nil, !f.Governs() && tx.Configuration(source.Configuration).Deleted:
		return nil, autoscaling.Errorf(autoscaling.DependencyMissing,
			"cannot roll back: %s, which ran before refresh %d, was deleted; deploy the version that you want", f.Source, f.ID)
	case g.NeedsPreDeploy(source.Digest):
		return nil, autoscaling.Errorf(autoscaling.WrongState,
			"cannot roll back: %s, which ran before refresh %d, has not passed its preDeploy", f.Source, f.ID)
	case launch == nil:
		return nil, assess.MissingDependency("configuration", note.NoConfiguration(g.ID))
	case !f.Runs() && launch.Digest == source.Digest && versions.MostOutdated(tx.Reader, g, source) == nil &&
		!versions.ChangesImageByRollback(tx.Reader, g):
		return nil, autoscaling.Errorf(autoscaling.NoChange, "group %s already runs %s, as before refresh %d", g.ID, f.Source, f.ID)
	}
	if err := o.Platform.ValidateTemplate(&source.Template); err != nil {
		return nil, assess.MissingDependency("configuration", note.VersionUnusable(f.Source.Name, source.Version, err))
	}
	if !f.Governs() { // the source's secrets may have been withdrawn since
		if err := checkAddedSecrets(tx, &source.Template, launch); err != nil {
			return nil, err
		}
		if problem := o.checkSecretsOpen(tx.Reader, g.Namespace, source); problem != nil {
			return nil, problem
		}
	}
	if !f.Governs() && tx.Rights != nil && !tx.Rights.Operates(g.Namespace) {
		if err := o.Ownership.CheckCommand(tx, source, launch); err != nil {
			return nil, err
		}
	}
	if err := o.Ownership.CheckCloud(tx, g.Namespace, source, "roll back"); err != nil && !f.Governs() {
		return nil, err
	}
	return source, nil
}

var refreshNeedsWorker = note.Text("a refresh needs a worker to try its version")

// WakeForRefresh gives a sleeping group the instance that its canary is compared with, and an empty group of workers its
// canary.
func (o Operations) WakeForRefresh(tx *fsm.Tx, group autoscaling.UID) {
	g := tx.Group(group)
	if g == nil || g.State != autoscaling.GroupActive || !g.Refresh.Is(autoscaling.RefreshCanary) {
		return
	}
	g = new(*g)
	why := note.RefreshWakes(g.Refresh.ID)
	if !g.IsAsleep() {
		if !versions.AwaitsTasks(tx.Reader, g) {
			return
		}
		why = refreshNeedsWorker
		g.Refresh = new(*g.Refresh)
		g.Refresh.Owed = max(0, 1-assess.StandingCapacity(tx.Reader, group))
	}
	o.resize(tx, g, 1, &capacityRequest{trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, action: why})
}

// changeRefresh calls change with a copy of the group, and puts that unless change fails.
func changeRefresh(tx *fsm.Tx, name GroupName, change func(*autoscaling.Group) error) (*autoscaling.Group, error) {
	was, err := changeableGroup(tx, name)
	if err != nil {
		return nil, err
	}
	g := *was
	if err := change(&g); err != nil {
		return nil, err
	}
	tx.PutGroup(&g)
	lifecycle.RemoveOldLaunches(tx, g.UID, assess.Portion)
	return tx.Group(g.UID), nil
}

func wrongRefreshState(g *autoscaling.Group, problem string) error {
	if g.Refresh == nil {
		return autoscaling.Errorf(autoscaling.WrongState, "group %s has had no refresh", g.ID)
	}
	return autoscaling.Errorf(autoscaling.WrongState, "refresh %d of group %s %s: it is %s", g.Refresh.ID, g.ID, problem, g.Refresh.State)
}

// startRefresh starts a refresh of the caller's own copy of a group, and reports false if there is no reason. launch is
// what the group has launched until now.
func startRefresh(tx *fsm.Tx, g *autoscaling.Group, target, launch *autoscaling.ConfigurationVersion, req RefreshGroupRequest) bool {
	outdated := versions.MostOutdated(tx.Reader, g, target)
	redoes := lifecycle.ReopenPreDeploy(tx.Reader, g, target, launch)
	needsJob := redoes || g.NeedsPreDeploy(target.Digest)
	migrates := versions.RunningPreDeploy(tx.Reader, g) != nil
	g.PreDeploys.Failure = ""
	if !req.All && !needsJob && !migrates && outdated == nil && launch.Digest == target.Digest {
		return false
	}
	f := autoscaling.RefreshStatus{
		ID: 1, State: autoscaling.RefreshCanary, All: req.All, Fast: req.Fast, Promoted: req.Fast, RedoesPreDeploy: redoes,
		Source: assess.RefOf(tx.Reader, refreshSource(g, outdated, launch)), Target: assess.RefOf(tx.Reader, target),
		Progress: note.RefreshStarts(), StartTime: tx.Now(), ProgressTime: tx.Now(),
		WaitsForProtected: req.WaitForProtected, WaitsForStandby: req.WaitForStandby,
	}
	inGap := isInGapOfRefresh(tx.Reader, g)
	awaitsSuccessor := g.Exclusive && tx.Counts(g.UID).ToLaunch > 0
	onDemand := servesOnDemand(tx.Reader, g) || inGap || awaitsSuccessor || versions.IsBetweenInstances(tx.Reader, g)
	awaitsSample := tx.Now() < assess.EmptyFrom(g)
	isIdle := !onDemand && !awaitsSample && !hidesTasks(tx.Reader, g)
	awaitsStandby := req.WaitForStandby && tx.Counts(g.UID).ByState[autoscaling.Standby] > 0
	needsNoCanary := (req.Fast || isIdle) && !awaitsStandby
	replacesNothing := tx.Counts(g.UID).Serving == 0 && assess.ReturningInstance(tx.Reader, g) == nil && needsNoCanary
	if before := g.Refresh; before != nil {
		f.ID = before.ID + 1
		if before.Governs() {
			f.Source = before.Source
		}
		if before.Governs() && !before.Is(autoscaling.RefreshRolledBack) {
			f.EarlierImage = before.EarlierImage
			f.RenewalTime = before.RenewalTime
		}
		lifecycle.ContinueTrial(tx.Reader, g, &f)
		if !replacesNothing {
			lifecycle.HoldForAlarms(tx.Reader, g, &f, tx.Now())
		}
		if needsJob {
			f.EarlierSource = versions.EarlierSource(before, &f)
		}
		cancelRefresh(tx, g, note.RefreshSuperseded(f.ID), false)
	}
	switch {
	case needsJob: // the end of the job decides how it goes on
		f.Promoted = false
	case replacesNothing && migrates && g.Desired == 0: // it only waits for the job of an earlier refresh
		f.State, f.Fast, f.Promoted = autoscaling.RefreshReplacing, true, true
	case replacesNothing:
		f = versions.WithoutCanary(g, f)
	case req.Fast:
		f.State = autoscaling.RefreshReplacing
	}
	if f.Runs() {
		f.Remaining = versions.CountOtherDigests(tx.Reader, g, target)
		if f.ReplacesAll() {
			f.Remaining = tx.Counts(g.UID).Counted
		}
	}
	lifecycle.SetRefresh(tx, g, f)
	return true
}

// refreshSource returns the version that a new refresh goes back to. outdated is that of most instances, or nil. In a
// single-use group, those may only be left from before the last deploy.
func refreshSource(g *autoscaling.Group, outdated, launch *autoscaling.ConfigurationVersion) *autoscaling.ConfigurationVersion {
	isDeployed := g.Refresh.Is(autoscaling.RefreshSuccessful) && g.Refresh.Target.Digest == launch.Digest
	if g.SingleUse && isDeployed {
		return launch
	}
	return cmp.Or(outdated, launch)
}

// isInGapOfRefresh reports whether the running refresh may be why nothing serves: a group that scales to zero wakes for
// it, and an exclusive one stops its instance.
func isInGapOfRefresh(r fsm.Reader, g *autoscaling.Group) bool {
	f := g.Refresh
	mayHaveGap := g.ScalesToZero() || g.Exclusive
	if !mayHaveGap || !f.Runs() {
		return false
	}
	return f.Is(autoscaling.RefreshCanary) || versions.HasServed(r, g.UID, versions.MatchVersion(r, f.Source.Digest), f.StartTime)
}

// servesOnDemand reports whether the group is asleep, waking, or awaits tasks. Its users rely on it although no instance
// is in service.
func servesOnDemand(r fsm.Reader, g *autoscaling.Group) bool {
	if g.IsAsleep() || versions.AwaitsTasks(r, g) {
		return true
	}
	for a := range r.RunningActivities(g.UID) {
		if a.Trigger.Kind == autoscaling.TriggerTraffic && a.Kind == autoscaling.ScaleOut {
			return true
		}
	}
	return false
}

// cancelRefresh cancels the refresh of the caller's own copy of a group, if it runs.
func cancelRefresh(tx *fsm.Tx, g *autoscaling.Group, why note.Note, holdBack bool) {
	if !g.Refresh.Runs() {
		return
	}
	f := *g.Refresh
	f.State, f.HoldsBack, f.Progress = autoscaling.RefreshCancelled, holdBack, ""
	if f.Cause == "" {
		f.Cause = why
	} else {
		f.Progress = why
	}
	lifecycle.SetRefresh(tx, g, f)
}
