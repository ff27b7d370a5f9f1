package upkeep

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/fsm"
)

const (
	// stallTimeout is how long a refresh may go without replacing anything.
	stallTimeout = time.Hour
	// slowLaunch is the age from which the message of a refresh names a launch.
	slowLaunch = 5 * time.Second
)

// Due returns the next step of the refresh, or nil, and when to check again; 0: when something changes.
func (t *RefreshTally) Due(seen judge.Observations) (*RefreshStep, autoscaling.Time) {
	if t.f == nil {
		t.Verdict = judge.Judge(judge.Evidence{State: t.r, Group: t.g, Observations: seen}, t.g.RolloutOrDefault(), t.now)
		return nil, t.Verdict.Until
	}
	d := refreshDecision{RefreshTally: new(*t)}
	d.evidence = judge.Evidence{State: t.r, Group: t.g, Instances: t.sorted, Observations: seen}
	d.evidence.IsSteady = t.steady
	d.evidence.CanReplace = len(t.victims) > 0
	d.evidence.OnlyTries = d.onlyTries()
	d.Verdict = judge.Judge(d.evidence, t.g.RolloutOrDefault(), t.now)
	d.wakeAt(d.Verdict.Until)
	step := d.requireTrial(d.next())
	t.Obstacle = d.obstacle
	t.Verdict = d.Verdict
	if step != nil {
		step.tally = d.RefreshTally
		step.keep = d.Verdict.Keep
	}
	return step, d.wake
}

// refreshDecision finds the next step.
type refreshDecision struct {
	*RefreshTally
	evidence judge.Evidence
	wake     autoscaling.Time
	// obstacle is why the wave that is due does not start.
	obstacle *assess.Obstacle
}

func (d *refreshDecision) wakeAt(t autoscaling.Time) { d.wake = autoscaling.Earliest(d.wake, t) }

// next obeys the verdict as far as that concerns the whole refresh, and else goes on.
func (d *refreshDecision) next() *RefreshStep {
	switch v := d.Verdict; {
	case v.Scope == judge.StopsAll && v.State == judge.Bad:
		return d.fail(v.Why)
	case v.Keep.Tasks != d.f.Tasks:
		return &RefreshStep{kind: stepCount, message: d.f.Progress}
	case len(d.unwanted) > 0 && !assess.Suspends(d.g, autoscaling.ProcessTerminate):
		return &RefreshStep{kind: stepRemove, instances: d.unwanted}
	case v.Scope == judge.StopsAll && v.Why == d.f.Progress:
		return nil
	case v.Scope == judge.StopsAll:
		return &RefreshStep{kind: stepHold, message: v.Why}
	case v.Keep.Watch != d.f.Watch:
		return &RefreshStep{kind: stepWatch, message: d.f.Progress}
	}
	return d.goOn()
}

func (d *refreshDecision) goOn() *RefreshStep {
	f := d.f
	frozen := describeFreeze(d.g)
	switch {
	case !f.Runs():
		return nil
	case f.Owed > 0 && !awaitsSingleUseCanary(d.g) && assess.StandingCapacity(d.r, d.g.UID) >= d.g.Desired:
		return &RefreshStep{kind: stepOwe, message: f.Progress}
	case frozen != "":
		return d.update(&RefreshStep{kind: stepFreeze, message: frozen})
	case f.FrozenTime != 0:
		return &RefreshStep{kind: stepResume, message: f.Progress}
	case f.AwaitsAlarm():
		return d.holdCanary()
	case d.awaitsPreDeploy() && d.lacksGap():
		return d.blocked()
	case d.awaitsPreDeploy():
		return d.update(&RefreshStep{kind: stepBlock, message: admission.DescribePreDeployWait(d.r, d.g)})
	case RefreshWakes(d.r, d.g):
		return nil
	case d.Verdict.Scope == judge.StopsWaves:
		return d.update(&RefreshStep{kind: stepSay, message: d.Verdict.Why})
	case d.now < d.warmTime:
		d.wakeAt(d.warmTime)
		return d.blocked()
	case d.onlyAwaitsSkipped():
		return d.awaitSkipped()
	case f.State == autoscaling.RefreshCanary:
		return d.canary()
	case len(d.canaries) > 0:
		return &RefreshStep{kind: stepPromote, instances: d.canaries}
	case f.State == autoscaling.RefreshBaking && d.remaining > 0: // one has come back from standby, or lost its protection
		return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshReplacing}
	case f.State == autoscaling.RefreshCheckpoint || f.State == autoscaling.RefreshBaking:
		return d.wait()
	}
	return d.replace()
}

// RefreshWakes reports whether the group has to be woken for its canary.
func RefreshWakes(r fsm.Reader, g *autoscaling.Group) bool {
	isEmpty := g.IsAsleep() || versions.AwaitsTasks(r, g)
	return g.Refresh.Is(autoscaling.RefreshCanary) && isEmpty && describeFreeze(g) == "" &&
		!g.NeedsPreDeploy(g.Refresh.Target.Digest) && !g.Refresh.AwaitsAlarm()
}

// describeFreeze returns why the refresh neither starts waves nor lets its time run; "": it does.
func describeFreeze(g *autoscaling.Group) note.Note {
	if g.State != autoscaling.GroupActive {
		return note.GroupPaused(g.ID)
	}
	for _, p := range [...]autoscaling.Process{autoscaling.ProcessRefresh, autoscaling.ProcessLaunch, autoscaling.ProcessTerminate} {
		if assess.Suspends(g, p) {
			return note.TheProcessIsSuspended(p)
		}
	}
	return ""
}

// holdCanary continues or ends the wait before the canary.
func (d *refreshDecision) holdCanary() *RefreshStep {
	a, until := versions.HoldingAlarm(d.r, d.g, d.f.EarlierEndTime, d.now)
	if a == nil {
		return &RefreshStep{kind: stepStart, message: note.RefreshStarts()}
	}
	d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
	return d.update(&RefreshStep{kind: stepBlock, message: note.RefreshWaitsForAlarm(a.ID, until, d.g.ID, d.g.Namespace)})
}

// canary launches the canaries, again if they have left, and watches them.
func (d *refreshDecision) canary() *RefreshStep {
	if d.g.SingleUse {
		return d.singleUseCanary()
	}
	if d.f.Finished > 0 { // canaries come and go by design, so the wait runs through the gaps between them
		return cmp.Or(d.wait(), d.launchCanaries())
	}
	if step := d.launchCanaries(); step != nil {
		return step
	}
	hasRoom := d.g.Desired == 0 || d.r.Counts(d.g.UID).Serving > 0
	hasOnlyTarget := d.lacksSource() && d.capacity > 0
	isSettled := d.steady || hasOnlyTarget
	switch {
	case len(d.canaries) > 0 && d.launching == nil:
		return d.wait()
	case d.g.Exclusive && d.replaced > 0: // a wake or a replacement has filled the gap, and is judged like a wave
		return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshReplacing}
	case isSettled && d.remaining == 0 && d.capacity == 0 && d.g.Desired == 0: // a scale-in has taken the canary
		return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshSuccessful, message: note.RefreshNothingServes()}
	case d.remaining == 0 && d.launching != nil:
	case isSettled && d.remaining == 0 && d.replaced > 0: // other launches have left no place for a canary, and stand in for it
		return d.waitWithoutCanary()
	case isSettled && d.remaining == 0 && hasRoom:
		return d.endWithoutOld()
	case d.lacksSource(), d.capacity == 0 && d.canTakeRestart(): // the canary fills a gap
		return &RefreshStep{kind: stepOwe, owed: 1, message: describeWave(d.f)}
	}
	return d.blocked()
}

// waitWithoutCanary is the wait of a refresh whose version has all instances already. Nothing is left that an approval could stop.
func (d *refreshDecision) waitWithoutCanary() *RefreshStep {
	if d.g.NeedsApproval() {
		return &RefreshStep{kind: stepSkip, state: autoscaling.RefreshReplacing}
	}
	return d.wait()
}

// launchCanaries returns the wave of the canaries that are missing, or nil. They may start beside protected instances.
func (d *refreshDecision) launchCanaries() *RefreshStep {
	missing := min(d.g.RolloutOrDefault().Canaries, d.g.Surge()) - int32(len(d.canaries))
	if missing <= 0 || !d.steady {
		return nil
	}
	if d.onlyTries() && d.capacity == 0 {
		return d.wave([]*autoscaling.Instance{d.kept}, 1)
	}
	return d.wave(slices.Concat(d.victims, d.protected), missing)
}

// lacksSource reports whether the group is below its desired capacity because launches of the source fail.
func (d *refreshDecision) lacksSource() bool {
	sourceFails := d.g.LaunchFailures > 0 && d.f.LaunchVersion() == d.f.Source
	stuck := !d.steady && d.f.Owed == 0 && d.launching == nil
	return sourceFails && stuck && assess.StandingCapacity(d.r, d.g.UID) < d.g.Desired
}

// canTakeRestart reports whether the refresh can launch in place of a finished worker. Without spare room, that may be
// its only way: each restart waits until its worker is gone, so the group is never steady.
func (d *refreshDecision) canTakeRestart() bool {
	launchesSource := d.f.Advances() && !d.f.Promoted && d.f.Owed == 0
	return d.restarts && launchesSource && assess.StandingCapacity(d.r, d.g.UID) < d.g.Desired
}

// replace starts the next wave, on the way to the target or back, or what follows the waves.
func (d *refreshDecision) replace() *RefreshStep {
	switch {
	case d.isRestored():
		return d.endRollback()
	case d.lacksSource() && d.f.Advances():
		return &RefreshStep{kind: stepOwe, owed: 1, message: describeWave(d.f)}
	case d.lacksSource() && d.remaining == 0: // the rollback has nothing to take back
	case !d.steady && !d.restarts:
		return d.blocked()
	}
	reached, next := d.checkpoints()
	awaitsSuccessor := d.launching != nil || d.restarts
	switch {
	case reached > d.f.Checkpoint:
		return d.enterWait(autoscaling.RefreshCheckpoint, reached)
	case d.remaining > 0 && d.canTakeRestart():
		return &RefreshStep{kind: stepOwe, owed: 1, message: describeWave(d.f)}
	case d.remaining > 0:
	case awaitsSuccessor && d.replaced == 0: // the old workers have finished, and no successor serves yet
		return d.blocked()
	case d.f.State == autoscaling.RefreshRollingBack:
		return d.endRollback()
	case d.f.Fast:
		return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshSuccessful}
	case d.keepsClients: // the bake time would end before they have met the new version
		return d.update(&RefreshStep{kind: stepBlock, message: note.RefreshWaitsForClients()})
	default:
		return d.enterWait(autoscaling.RefreshBaking, d.f.Checkpoint)
	}
	most := int32(admission.MaxReplacements)
	if next != 0 && len(d.victims) > 0 {
		weight := d.victims[0].Capacity()
		most = min(most, (d.capacityAt(next)-d.capacity+weight-1)/weight)
	}
	return cmp.Or(d.wave(d.victims, most), d.blocked())
}

// isRestored reports whether a rollback has nothing left to replace or launch, and the desired capacity serves. Launches that
// are still under way have other causes, and may follow each other for ever.
func (d *refreshDecision) isRestored() bool {
	by := d.r.Counts(d.g.UID)
	isDone := d.f.Is(autoscaling.RefreshRollingBack) && d.remaining == 0 && isBetweenWaves(d.r, d.g)
	return isDone && by.Serving-by.Lost >= d.g.Desired
}

func (d *refreshDecision) endRollback() *RefreshStep {
	warning := cmp.Or(DescribeProtected(d.r, d.g, d.now), describeKeptRenewals(d.f), versions.DescribeUnpinnedSource(d.r, d.g))
	return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshRolledBack, message: warning}
}

// checkpoints returns the highest checkpoint that the new instances have reached, and the one after it; 0: none.
func (d *refreshDecision) checkpoints() (reached, next int32) {
	if d.f.Fast || !d.f.Advances() || d.g.Desired == 0 {
		return 0, 0
	}
	for _, percent := range d.g.RolloutOrDefault().Checkpoints {
		if percent > d.f.Checkpoint && d.capacity < d.capacityAt(percent) {
			return reached, percent
		}
		reached = percent
	}
	return reached, 0
}

func (d *refreshDecision) capacityAt(percent int32) int32 {
	return int32((int64(d.g.Desired)*int64(percent) + 99) / 100)
}

// wait starts, continues or ends the wait of the present state.
func (d *refreshDecision) wait() *RefreshStep {
	end := d.g.RefreshWaitEnd()
	switch over := end != 0 && d.now >= end; {
	case d.Verdict.State == judge.Bad:
		return d.fail(d.Verdict.Why)
	case d.Verdict.Scope == judge.StopsWait:
		return d.extendWait()
	case d.f.Approved, over && !d.g.NeedsApproval():
		return d.endWait()
	case over:
		return d.fail(note.RefreshNotApproved())
	}
	d.wakeAt(end)
	return d.update(&RefreshStep{kind: stepWait, message: d.describeWait(d.f.State, d.f.Checkpoint)})
}

// extendWait continues a wait that the verdict holds. A checkpoint that has lost its new instances gets one by a wave, since the
// group itself replaces them by the source there.
func (d *refreshDecision) extendWait() *RefreshStep {
	why := d.Verdict.Why
	if d.Verdict.LacksInstance {
		if d.g.IsAtTimedCheckpoint() && d.launching == nil {
			if step := d.wave(d.victims, 1); step != nil {
				return step
			}
		}
		why = cmp.Or(why, d.describeBlock())
	}
	return d.update(&RefreshStep{kind: stepWait, message: cmp.Or(why, d.describeWait(d.f.State, d.f.Checkpoint))})
}

func (d *refreshDecision) enterWait(state autoscaling.RefreshState, checkpoint int32) *RefreshStep {
	return &RefreshStep{kind: stepWait, state: state, checkpoint: checkpoint, message: d.describeWait(state, checkpoint)}
}

func (d *refreshDecision) describeWait(state autoscaling.RefreshState, checkpoint int32) note.Note {
	watching := note.RefreshWatchesCanaries()
	switch state {
	case autoscaling.RefreshBaking:
		return note.RefreshBakes()
	case autoscaling.RefreshCheckpoint:
		watching = note.RefreshWatchesCheckpoint(checkpoint)
	}
	if d.g.RolloutOrDefault().RequireApproval {
		return note.RefreshWaitsForApproval(watching)
	}
	return watching
}

func (d *refreshDecision) endWait() *RefreshStep {
	if !d.isAtLastWait() {
		return &RefreshStep{kind: stepEndWait, state: autoscaling.RefreshReplacing, instances: d.canaries}
	}
	return &RefreshStep{kind: stepEndWait, state: autoscaling.RefreshSuccessful, message: d.Verdict.Why}
}

// blocked says why no wave starts, and gives up if that has been so for too long. Launches have their own deadlines.
func (d *refreshDecision) blocked() *RefreshStep {
	why := d.withLingering(d.describeBlock())
	timeout := stallTimeout + 3*d.f.Warmup
	if awaitsTasks(why) || awaitsTasks(d.f.Progress) {
		timeout += assess.LongestTask(d.g)
	}
	if limit := d.f.ProgressTime.Add(timeout); d.now < limit {
		d.wakeAt(limit)
	} else if d.launching == nil && d.f.WaitTime == 0 && !d.hasProgressed(d.f) && !d.awaitsFreedRoom() {
		return d.fail(note.RefreshStalled(why))
	}
	return d.update(&RefreshStep{kind: stepBlock, message: why})
}

// awaitsFreedRoom reports whether the next launch waits for instances that are leaving. Their removals have deadlines.
func (d *refreshDecision) awaitsFreedRoom() bool {
	if d.steady {
		return d.obstacle.Is(assess.ByFreedRoom)
	}
	return admission.NextStart(d.r, d.g, d.now).Obstacle().Is(assess.ByFreedRoom)
}

// withLingering adds to the reason of a long wait that an instance which ends its work has the room for the next launch.
func (d *refreshDecision) withLingering(why note.Note) note.Note {
	if d.lingering == nil || awaitsTasks(why) {
		return why
	}
	if long := d.f.ProgressTime.Add(stallTimeout / 2); d.now < long {
		d.wakeAt(long)
		return why
	}
	lacksRoom := d.g.Exclusive || admission.NextStart(d.r, d.g, d.now).LackOfRoom() != nil
	switch {
	case !lacksRoom:
		return why
	case assess.IsStaying(d.lingering):
		return note.Because(why, note.RefreshWaitsForProtection(d.lingering.ID))
	}
	return note.Because(why, replace.RemovalsInBound(d.r, d.g).Why)
}

// taskWaits are the notes of a refresh that waits for old instances to end their work.
var taskWaits = []note.Note{
	note.CanaryAwaitsLaunch(), note.RefreshWaitsForProtection(""), note.WaitsForRemovals(), note.WaitsForHook("", ""),
	note.RoomIsFreed(""),
}

// awaitsTasks reports whether that is the progress of a refresh. Such a wait says nothing against the new version.
func awaitsTasks(progress note.Note) bool {
	return slices.ContainsFunc(taskWaits, func(wait note.Note) bool {
		_, found := progress.Find(wait)
		return found
	})
}

func (d *refreshDecision) fail(cause note.Note) *RefreshStep {
	cause = judge.WithCircumstances(cause, d.evidence, d.now)
	if d.f.Advances() && d.g.RolloutOrDefault().AutoRollback {
		return &RefreshStep{kind: stepFail, state: autoscaling.RefreshRollingBack, message: cause}
	}
	return &RefreshStep{kind: stepFail, state: autoscaling.RefreshFailed, message: cause}
}

// update returns the step if it or the counts change the record. The counts of a wave are written when it is over,
// since they may change with every entry of the log.
func (d *refreshDecision) update(step *RefreshStep) *RefreshStep {
	next := *d.f
	if d.launching == nil {
		d.count(&next, d.now)
	}
	step.change(&next, d.g.RolloutOrDefault(), d.now)
	if next.Equal(*d.f) {
		return nil
	}
	return step
}

// hasProgressed reports whether instances were replaced since f was written. While the group still launches the source,
// old instances may come and go for ever, as in a crash loop.
func (t *RefreshTally) hasProgressed(f *autoscaling.RefreshStatus) bool {
	if f.Advances() && !f.Promoted {
		return t.replaced > f.Replaced
	}
	return t.remaining < f.Remaining
}

func (t *RefreshTally) count(f *autoscaling.RefreshStatus, now autoscaling.Time) {
	if t.hasProgressed(f) {
		f.ProgressTime = now
	}
	f.Replaced, f.Remaining, f.Skipped = t.replaced, t.remaining, t.skipped
}
