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
	isFilled := d.g.Desired > 0 && d.keptCapacity >= d.g.Desired && d.awaited == ""
	isNewVersion := d.f.Source.Digest != d.f.Target.Digest
	return d.f.Is(autoscaling.RefreshCanary) && isNewVersion && isFilled && d.remaining == 0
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
