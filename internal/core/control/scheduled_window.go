package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// HandoverOf returns what the group's alarms and scheduled tasks make of the capacity that a window leaves.
func HandoverOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) scaling.Handover {
	h := handoverToAlarms(r, g)
	for t := range r.ScheduledTasks(g.UID) {
		h.AddTask(t, r.Rule(g.UID, t.Rule), g.Desired, now)
	}
	return h
}

func handoverToAlarms(r fsm.Reader, g *autoscaling.Group) (h scaling.Handover) {
	for a := range r.AlarmTasks(g.UID) {
		for _, id := range a.Rules {
			h.AddAlarm(a, r.Rule(g.UID, id), g.Desired)
		}
	}
	return h
}

// FollowsLoadDown reports whether an active rule lowers the group's desired capacity by itself.
func FollowsLoadDown(r fsm.Reader, group autoscaling.UID) bool {
	for rule := range r.Rules(group) {
		if rule.IsActive() && scaling.FollowsLoadDown(rule) {
			return true
		}
	}
	return false
}

// MovedDesired reports whether the activity changed the desired capacity. Scaling does, and so do attaching instances,
// and removing or putting them on standby with a decrement. In activities of the service itself, From and To count
// instances instead.
func MovedDesired(a *autoscaling.Activity) bool {
	return a.From != a.To && a.Kind != autoscaling.DeleteGroup &&
		a.Trigger.Kind != autoscaling.TriggerSystem && a.Status != autoscaling.ActivityRejected
}

// WindowCapacity returns the desired capacity that a window has set, or 0 if that was released or another party has
// chosen a size since. It reads at most limit activities, which outlast both the leader and the rule.
func WindowCapacity(r fsm.Reader, g *autoscaling.Group, limit int) int32 {
	return windowCapacity(r, g, ContinuousRules(r, g.UID), limit)
}

// windowCapacity is WindowCapacity with the rules that the group had. A size that was set within a window ends with it.
func windowCapacity(r fsm.Reader, g *autoscaling.Group, continuous []*autoscaling.Rule, limit int) int32 {
	for a := range r.Activities(g.UID) {
		if limit--; limit < 0 {
			break
		}
		if !MovedDesired(a) {
			continue
		}
		_, isByOpen := a.Cause.Find(note.RecommendsWindow("", ""))
		_, isByClosed := a.Cause.Find(note.RecommendsNoWindow())
		_, isLimited := a.Cause.Find(note.RecommendsLimited("", ""))
		isPartlyReleased := isByClosed && isLimited
		if isByOpen || isPartlyReleased {
			return min(a.To, largestRecommendation(a.Decision)) // the rest is of min_size or a schedule
		}
		wasOpen := func(rule *autoscaling.Rule) bool {
			return rule.Window != nil && rule.IsActive() && scaling.WindowIsOpen(rule.Window, a.StartTime)
		}
		isAddedByAlarm := a.Trigger.Kind == autoscaling.TriggerAlarm && a.To > a.From
		isCutByMax := a.From > g.Max && a.To == g.Max && a.Trigger.Kind != autoscaling.TriggerRule
		choosesSize := !isAddedByAlarm && !isCutByMax
		if choosesSize && !slices.ContainsFunc(continuous, wasOpen) {
			break
		}
	}
	return 0
}

func largestRecommendation(d *autoscaling.Decision) (largest int32) {
	if d != nil {
		for _, r := range d.Recommendations {
			largest = max(largest, r.Capacity)
		}
	}
	return largest
}

// GrowingAlarm returns an alarm in ALARM that has a rule which adds capacity, or nil.
func GrowingAlarm(r fsm.Reader, g *autoscaling.Group) *autoscaling.AlarmTask {
	for a := range r.AlarmTasks(g.UID) {
		adds := func(id string) bool {
			rule := r.Rule(g.UID, id)
			return rule != nil && !rule.Disabled && scaling.AlarmCanScaleOut(a, rule, g.Desired)
		}
		if !a.Disabled && a.State == autoscaling.AlarmAlarm && slices.ContainsFunc(a.Rules, adds) {
			return a
		}
	}
	return nil
}

// releaseLastWindow gives up the capacity of a window that was the group's last active rule: no evaluation follows that
// could do it. was is the rule before it was changed or deleted.
func (o Operations) releaseLastWindow(tx *fsm.Tx, was *autoscaling.Rule) {
	if was.Window == nil || !was.IsActive() || assess.HasActiveRule(tx.Reader, was.Group) {
		return
	}
	g := tx.Group(was.Group)
	h := HandoverOf(tx.Reader, g, tx.Now())
	to := max(g.AutomaticMin(), h.Scheduled)
	if h.IsTaken || to >= g.Desired || windowCapacity(tx.Reader, g, []*autoscaling.Rule{was}, autoscaling.MaxActivities) == 0 {
		return
	}
	if g.State == autoscaling.GroupDeleting || GrowingAlarm(tx.Reader, g) != nil || o.refuseChange(tx, g, to) != nil {
		return
	}
	ari := autoscaling.RuleARI(tx.ClusterName(), g.Namespace, g.ID, was.ID)
	o.resize(tx, new(*g), to, &capacityRequest{
		trigger: autoscaling.Trigger{Kind: autoscaling.TriggerRule, Rule: ari}, subject: was.ID, action: note.RulesSetDesired(),
	})
}
