package explain

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
)

// maxRecent bounds the activities that a finding reads: alerts ask for those of all groups again and again.
const maxRecent = 200

// recent returns the group's newest activities, the newest first.
func (f *finder) recent(g *autoscaling.Group) iter.Seq[*autoscaling.Activity] {
	return func(yield func(*autoscaling.Activity) bool) {
		n := 0
		for a := range f.Activities(g.UID) {
			if n++; n > maxRecent || !yield(a) {
				return
			}
		}
	}
}

// lastMove returns the activity that last changed desired, or an empty one.
func (f *finder) lastMove(g *autoscaling.Group) *autoscaling.Activity {
	for a := range f.recent(g) {
		if control.MovedDesired(a) {
			return a
		}
	}
	return &autoscaling.Activity{}
}

// heldRequests adds the rules, alarms and scheduled tasks that ask for another desired capacity in vain.
func (f *finder) heldRequests(g *autoscaling.Group, statuses []autoscaling.RuleStatus) {
	floor := control.TriggeredRuleMin(f.Reader, g)
	for _, s := range statuses {
		if s.Wins {
			floor = max(floor, s.Capacity)
		}
	}
	f.heldRules(g, statuses, min(max(floor, assess.RuleMin(g)), g.Max))
	for a := range f.AlarmTasks(g.UID) {
		if a.Disabled || a.State != autoscaling.AlarmAlarm || !f.couldMove(g, a) {
			continue
		}
		s := stall{resource: autoscaling.AlarmTaskResource(g.Namespace, g.ID, a.ID), problem: "alarm task " + a.ID, since: a.StateTime}
		f.refusedRequest(g, s, autoscaling.AlarmTaskARI(f.ClusterName(), g.Namespace, g.ID, a.ID), floor)
	}
	for t := range f.ScheduledTasks(g.UID) {
		if t.RetryTime == autoscaling.Never {
			continue
		}
		s := stall{resource: autoscaling.ScheduledTaskResource(g.Namespace, g.ID, t.ID), problem: "scheduled task " + t.ID, since: t.NextRun}
		f.refusedRequest(g, s, autoscaling.ScheduledTaskARI(f.ClusterName(), g.Namespace, g.ID, t.ID), floor)
	}
}

// couldMove reports whether a rule of the alarm could change desired.
func (f *finder) couldMove(g *autoscaling.Group, a *autoscaling.AlarmTask) bool {
	for _, id := range a.Rules {
		rule := f.Rule(g.UID, id)
		if rule == nil || rule.Disabled {
			continue
		}
		if rule.Step != nil || scaling.Propose(rule, scaling.InputOf(g)).To != g.Desired {
			return true
		}
	}
	return false
}

// isIntended reports whether a request is held because that is how rules work together.
func isIntended(why note.Note) bool {
	return mentions(why, note.AlarmWantsMore(""), note.GroupAsleep(""), note.ObjectsFewSamples("", ""), note.RulesNotEvaluated())
}

// heldRules adds the first continuous rule that cannot move desired to what the rules want.
func (f *finder) heldRules(g *autoscaling.Group, statuses []autoscaling.RuleStatus, wanted int32) {
	for _, s := range statuses {
		if s.State != autoscaling.RuleHeld || wanted == g.Desired {
			continue
		}
		values, _ := s.Reason.Find(note.RecommendationHeld("", "", ""))
		if len(values) < 3 || isIntended(values[2]) {
			continue
		}
		kind := KindScaleOutHeld
		if wanted < g.Desired {
			kind = KindScaleInHeld
		}
		f.addStall(g, stall{
			kind: kind, resource: autoscaling.RuleResource(g.Namespace, g.ID, s.Rule), since: s.Since, why: values[2],
			problem: fmt.Sprintf("the rules of group %s ask for %d, and it stays at %d", g.ID, wanted, g.Desired), fallback: resizeByHand(g, wanted),
		})
		return
	}
}

// refusedRequest completes and adds the stall of an alarm or task, if its newest request was refused for a reason that
// still holds. The time counts from the last change of desired, or from where the cooldown between two scale-outs
// begins, which is the completion of the first: a group that follows an alarm with the default cooldown is not stalled.
func (f *finder) refusedRequest(g *autoscaling.Group, s stall, source string, floor int32) {
	refused := f.standingRefusal(g, source)
	if refused == nil || refused.LastTime < s.since {
		return
	}
	moved := f.lastMove(g)
	s.why = refused.Message
	s.since = max(s.since, moved.StartTime)
	if moved.Kind == autoscaling.ScaleOut && refused.Kind == autoscaling.ScaleOut {
		s.since = max(s.since, moved.LastServed, moved.EndTime)
	}
	switch {
	case refused.Kind == autoscaling.ScaleOut && g.Desired < g.Max:
		s.kind = KindScaleOutHeld
		s.fallback = resizeByHand(g, g.Desired+1)
		s.problem += fmt.Sprintf(" asks for more, and group %s stays at %d of at most %d", g.ID, g.Desired, g.Max)
		s.isSurprising = moved.Kind == autoscaling.ScaleIn
	case refused.Kind == autoscaling.ScaleIn && g.Desired > floor && !f.isOutvoted(g, source):
		s.kind = KindScaleInHeld
		s.fallback = resizeByHand(g, g.Desired-1)
		s.problem += fmt.Sprintf(" asks for less, and group %s stays at %d", g.ID, g.Desired)
	default:
		return
	}
	f.addStall(g, s)
}

// isOutvoted reports whether an alarm other than the source wants more.
func (f *finder) isOutvoted(g *autoscaling.Group, source string) bool {
	a := control.GrowingAlarm(f.Reader, g)
	return a != nil && autoscaling.AlarmTaskARI(f.ClusterName(), g.Namespace, g.ID, a.ID) != source
}

// standingRefusal returns the newest refusal of the source since desired last changed, if its reason still holds.
func (f *finder) standingRefusal(g *autoscaling.Group, source string) (newest *autoscaling.Activity) {
	for a := range f.recent(g) {
		if control.MovedDesired(a) {
			break
		}
		isRefusal := a.Status == autoscaling.ActivityRejected && a.Trigger.Source == source
		isNewer := newest == nil || a.LastTime > newest.LastTime
		if isRefusal && isNewer {
			newest = a
		}
	}
	if newest == nil || !f.stillRefuses(g, newest) {
		return nil
	}
	return newest
}

func (f *finder) stillRefuses(g *autoscaling.Group, a *autoscaling.Activity) bool {
	switch a.Reason {
	case autoscaling.NoChange:
		return false
	case autoscaling.GroupIsPaused:
		return g.State == autoscaling.GroupPaused
	case autoscaling.ProcessSuspended:
		return assess.Suspends(g, autoscaling.Process(firstValue(a.Message, note.ProcessHeld("", ""))))
	case autoscaling.ActivityRunning:
		return assess.HasRunningActivity(f.Reader, g.UID)
	case autoscaling.Cooldown:
		if mentions(a.Message, note.CoolsDown("", "")) {
			return f.now < g.CooldownUntil
		}
		return f.now < a.RetryTime // of a step rule, while instances warm up
	}
	return !isIntended(a.Message)
}
