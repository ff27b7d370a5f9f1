package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Survey is what only a look at all instances of a group shows. That takes long in a large
// group, so a pass makes the survey beside the writer, and its decisions rely on it. They
// check everything else again.
type Survey struct {
	// excess is the capacity above desired, removable how much of it can leave.
	excess, removable int32
	occupancy         admission.Occupancy
	// heldUntil is until when launches wait because instances fail soon after they enter
	// service; 0: launches need not wait. lastFailure is the newest one that failed.
	heldUntil   autoscaling.Time
	lastFailure *autoscaling.Instance
}

// SurveyOf looks at the instances as far as the state of the group makes it necessary.
func SurveyOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Survey {
	return SurveyWithAnswers(r, g, now, nil)
}

// SurveyWithAnswers is the survey of a pass, which knows the instances that are idle.
func SurveyWithAnswers(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, answers disruption.Answers) Survey {
	s := Survey{}
	s.heldUntil, s.lastFailure = earlyFailureHold(r, g, now)
	if waits, _ := isConverging(r, g, now); waits || g.State != autoscaling.GroupActive || assess.Suspends(g, autoscaling.ProcessTerminate) {
		return s
	}
	if s.excess = assess.StandingCapacity(r, g.UID) - g.Desired; s.excess > 0 {
		s.occupancy = admission.OccupancyOf(r, g, now, answers)
		s.removable = admission.SurplusCapacity(r, g, s.excess, now, s.occupancy)
	}
	return s
}

// earlyFailures returns the obstacle of recorded instances that wait after others failed early. heldUntil is set.
func (s Survey) earlyFailures() *assess.Obstacle {
	until := s.heldUntil
	last := s.lastFailure
	if last.UnhealthySource() == autoscaling.SourceProvider {
		return &assess.Obstacle{Kind: assess.ByCrashLoop, Why: note.CrashLoop(until, last.UnhealthyReason()), Wake: until}
	}
	why := note.UnhealthyLoop(until, last.UnhealthySource(), last.UnhealthyReason())
	return &assess.Obstacle{Kind: assess.ByUnhealthyLoop, Why: why, Wake: until}
}
