package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/lifecycle"
)

// requireTrial returns the step, unless that would bake or accept a version of which no instance has served. The refresh
// then waits for one. If the group has no place for one, the refresh succeeds and says so.
func (d *refreshDecision) requireTrial(step *RefreshStep) *RefreshStep {
	if step == nil {
		return nil
	}
	accepts := step.state == autoscaling.RefreshBaking || step.state == autoscaling.RefreshSuccessful
	if !accepts || d.f.Finished > 0 || lifecycle.HasServed(d.r, d.g.UID, d.goal, d.f.StartTime) {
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

// describeKeptRenewals returns the warning of a rollback that has no other version or image to return to, or "".
func describeKeptRenewals(f *autoscaling.RefreshStatus) note.Note {
	isSame := f.Source.Digest == f.Target.Digest && f.EarlierImage.ImageDigest == ""
	if !f.All || !f.Promoted || !isSame {
		return ""
	}
	return note.Text("the new instances stay, since there is no earlier version or image to return to")
}
