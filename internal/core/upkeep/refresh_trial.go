package upkeep

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// requireTrial returns the step, unless that would bake or accept a version of which no instance has served. The refresh
// then waits for one. If the group has no place for one, the refresh succeeds and says so.
func (d *refreshDecision) requireTrial(step *RefreshStep) *RefreshStep {
	if step == nil {
		return nil
	}
	accepts := step.state == autoscaling.RefreshBaking || step.state == autoscaling.RefreshSuccessful
	if !accepts || d.f.Finished > 0 || versions.HasServed(d.r, d.g.UID, d.goal, d.f.StartTime) {
		return step
	}
	switch skipsAll := d.capacity == 0 && d.r.Counts(d.g.UID).Serving >= d.g.Desired; {
	case d.awaitsSample():
	case d.g.Desired == 0 && d.skipped == 0:
		return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshSuccessful, message: note.RefreshNothingServes()}
	case skipsAll:
		untried := note.Text("all instances were skipped, so the version was not tried")
		return &RefreshStep{kind: stepEnter, state: autoscaling.RefreshSuccessful, message: untried}
	}
	return d.blocked()
}

// onlyTries reports whether the refresh has nothing to replace, because instances that it skips fill the group. Its
// canary runs beside a protected one.
func (d *refreshDecision) onlyTries() bool {
	isFilled := d.g.Desired > 0 && d.keptCapacity >= d.g.Desired
	isNewVersion := d.f.Source.Digest != d.f.Target.Digest
	return d.f.Is(autoscaling.RefreshCanary) && isNewVersion && isFilled && d.remaining == 0
}

// addCarried counts an instance from before the refresh that it does not replace, if that has the new version.
func (t *RefreshTally) addCarried(i *autoscaling.Instance) {
	target := versions.MatchVersion(t.r, t.f.Target.Digest)
	isJudged := t.f.Advances() && t.f.Source.Digest != t.f.Target.Digest && t.Contact.Sighting != nil
	if !isJudged || i.State != autoscaling.InService || !target.Matches(i) {
		return
	}
	t.carried++
	isVouchedFor := t.isUnseenFor(i, outageTimeout) && t.Contact.PassesCheck(i)
	if t.Contact.Sighting(i).Until < t.contactWaitStart() && !isVouchedFor {
		t.carriedUnseen = append(t.carriedUnseen, i.ID)
		t.needSighting(i)
	}
}

// weighCarried lets those instances hold the last wait like new ones, if half of all instances of the version are unseen.
// They never count in its favor, or they would outvote the few that the refresh has watched.
func (d *refreshDecision) weighCarried() {
	unseen := slices.Concat(d.unreachable, d.carriedUnseen)
	if d.isAtLastWait() && 2*len(unseen) >= d.carried+d.newInService() {
		d.unreachable = unseen
	}
}

// isAtLastWait reports whether the refresh succeeds with its present wait. A canary that only tries then leaves.
func (d *refreshDecision) isAtLastWait() bool {
	return d.f.Is(autoscaling.RefreshBaking) || d.onlyTries()
}

// endWithoutOld ends a refresh in CANARY whose instances all had the target before it. But a trial that has begun goes on,
// with a canary for one of those.
func (d *refreshDecision) endWithoutOld() *RefreshStep {
	success := &RefreshStep{kind: stepEnter, state: autoscaling.RefreshSuccessful}
	if d.f.Source.Digest == d.f.Target.Digest {
		return success
	}
	hasBegun := versions.HasServed(d.r, d.g.UID, d.goal.Since(d.f.StartTime), d.f.StartTime)
	if hasBegun && d.earlier != nil {
		if step := d.wave([]*autoscaling.Instance{d.earlier}, 1); step != nil {
			return step
		}
		return d.blocked()
	}
	success.message = note.Text("no instance was left to replace, so the version was not tried")
	return success
}

// describeWeakTrial returns what the refresh could not judge by the end of its last wait, or "".
func (d *refreshDecision) describeWeakTrial() note.Note {
	alarms := d.unsettledAlarms()
	requests := d.seenTraffic().New.Requests
	oldRequests := d.seenTraffic().Old.Requests
	failed := d.withoutSuccess()
	switch {
	case d.onlyTries():
		return note.Text("all instances are protected and were skipped, so only a canary has tried the version")
	case d.firstEntry == 0 && d.f.Finished == 0:
		return note.Text("no new instance was left to watch at the end of the bake time")
	case len(alarms) > 0:
		return note.Text(fmt.Sprintf("alarm task %s is still in %s, so it has not judged the version", alarms[0].ID, alarms[0].State))
	case failed != nil && failed.New.Ended == 0:
		return note.RefreshNoResponse()
	case failed != nil:
		return note.RefreshOnlyFailed(failed.New.Ended, string(failed.kind), failed.Old.Failed, failed.Old.Ended)
	case d.tasks.readTime != autoscaling.Never && d.tasks.New.Ended == 0:
		return note.RefreshNoTask()
	case d.lacksCounts():
		return note.Text("the load rule's counters failed and ended could not be read, so failed tasks have not judged the version")
	case len(d.g.Balancers) > 0 && min(requests, oldRequests) < minCompared:
		return note.RefreshTooLittleTraffic(requests, oldRequests, minCompared)
	case d.seesOnlyConnections():
		return note.RefreshOnlyConnections()
	}
	return ""
}

// DescribeProtected returns the warning of a rollback that skips protected instances of the bad version, or "".
func DescribeProtected(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) note.Note {
	left := slices.DeleteFunc(versions.LeftByRollback(r, g), func(i *autoscaling.Instance) bool {
		return !disruption.Decide(r, g, i, disruption.Deploy, now).ByProtection()
	})
	switch len(left) {
	case 0:
		return ""
	case 1:
		return note.Text(fmt.Sprintf("instance %s is protected, and still runs %s", left[0].ID, g.Refresh.Target))
	}
	return note.Text(fmt.Sprintf("%d protected instances still run %s, such as %s", len(left), g.Refresh.Target, left[0].ID))
}

// describeKeptRenewals returns the warning of a rollback that has no other version or image to return to, or "".
func describeKeptRenewals(f *autoscaling.RefreshStatus) note.Note {
	isSame := f.Source.Digest == f.Target.Digest && f.EarlierImage.ImageDigest == ""
	if !f.All || !f.Promoted || !isSame {
		return ""
	}
	return note.Text("the new instances stay, since there is no earlier version or image to return to")
}
