package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// RuleChange is a change of desired that a group's continuous rules have decided.
type RuleChange struct {
	// Group and Rules are the records that were evaluated; see ContinuousRules.
	Group    *autoscaling.Group
	Rules    []*autoscaling.Rule
	To       int32
	Decision *autoscaling.Decision
	Reason   note.Note // the winner's arithmetic
}

// ContinuousRules returns the group's enabled continuous rules by id.
func ContinuousRules(r fsm.Reader, group autoscaling.UID) (rules []*autoscaling.Rule) {
	for rule := range r.Rules(group) {
		if rule.IsContinuous() && !rule.Disabled {
			rules = append(rules, rule)
		}
	}
	return rules
}

// SameRules reports whether both lists have the same revisions of the same rules.
func SameRules(a, b []*autoscaling.Rule) bool {
	return slices.EqualFunc(a, b, func(a, b *autoscaling.Rule) bool { return a.UID == b.UID && a.Revision == b.Revision })
}

// ApplyRuleChange changes desired as continuous rules have decided. It records no refusal: the rules decide again in
// their next period, and their status has the reason.
//
// The decision was made on an earlier state. It is dropped if the rules have changed since. After any change of the
// group, a scale-in is dropped too, and a scale-out only raises.
func (o Operations) ApplyRuleChange(tx *fsm.Tx, c RuleChange) {
	g := tx.Group(c.Group.UID)
	if g == nil || RuleHold(g, tx.Now()) != "" || !SameRules(c.Rules, ContinuousRules(tx.Reader, g.UID)) {
		return
	}
	if SleepHold(tx.Reader, g, tx.Now()) != "" {
		return
	}
	to := min(max(c.To-finishedSince(g, c.Group), assess.RuleMin(g)), g.Max)
	isOutdated := g.Generation != c.Group.Generation || g.Desired != c.Group.Desired || finishedSince(g, c.Group) > 0
	if isOutdated && (c.To < c.Group.Desired || to < g.Desired) {
		return
	}
	if to == g.Desired || o.RuleChangeObstacle(tx.Reader, g, to) != "" {
		return
	}
	a := requestOfChange(tx.Reader, g, c)
	own := *g
	o.resize(tx, &own, to, &a)
}

// requestOfChange returns the request that the decision stands for. It starts no cooldown.
func requestOfChange(r fsm.Reader, g *autoscaling.Group, c RuleChange) capacityRequest {
	a := capacityRequest{
		trigger: autoscaling.Trigger{Kind: autoscaling.TriggerRule},
		action:  note.RulesSetDesired(), reason: c.Reason, decision: c.Decision,
	}
	for _, winner := range c.Decision.Recommendations {
		if winner.Rule == c.Decision.Winner {
			a.trigger.Rule = autoscaling.RuleARI(r.ClusterName(), g.Namespace, g.ID, winner.Rule)
			a.subject, a.action = winner.Rule, note.RuleSetDesired(winner.Rule, winner.Capacity)
			a.clamp, a.wanted = scaling.Clamp(c.Decision.Clamp), int64(winner.Capacity)
		}
	}
	return a
}

// RuleHold returns why continuous rules must leave the group's desired capacity as it is, or "".
func RuleHold(g *autoscaling.Group, now autoscaling.Time) note.Note {
	switch {
	case g.State == autoscaling.GroupPaused:
		return note.GroupPaused(g.ID)
	case g.State != autoscaling.GroupActive:
		return note.GroupDeleting(g.ID)
	case assess.Suspends(g, autoscaling.ProcessAlarm):
		return note.ProcessHeld(autoscaling.ProcessAlarm, g.ID)
	case g.CooldownUntil > now && g.CooldownScope == autoscaling.CooldownAll:
		return note.CoolsDown(g.ID, g.CooldownUntil, g.CooldownCause)
	}
	return ""
}

// RuleChangeObstacle returns why the desired capacity of an active group cannot move towards the value, or "".
func (o Operations) RuleChangeObstacle(r fsm.Reader, g *autoscaling.Group, to int32) note.Note {
	switch {
	case to < g.Desired && assess.Suspends(g, autoscaling.ProcessTerminate):
		return note.ProcessHeld(autoscaling.ProcessTerminate, g.ID)
	case to > g.Desired && assess.Suspends(g, autoscaling.ProcessLaunch):
		return note.ProcessHeld(autoscaling.ProcessLaunch, g.ID)
	case to > g.Desired:
		if problem := o.checkLaunchable(r, g); problem != nil {
			return problem.Note
		}
	}
	return ""
}

// Floor returns the capacity below which no task lowers the group's desired capacity, and why no task lowers it at all.
// Both follow from samples, so only the leader knows them.
type Floor func(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (capacity int32, objection note.Note)

// once returns a Floor that repeats its first answer. Rules are evaluated beside the writer, and a refusal must be judged
// by the answer that caused it.
func (f Floor) once() Floor {
	if f == nil {
		return nil
	}
	var asked bool
	var capacity int32
	var objection note.Note
	return func(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (int32, note.Note) {
		if !asked {
			asked = true
			capacity, objection = f(r, g, now)
		}
		return capacity, objection
	}
}

// keepFloor returns how far the request may lower desired on its way to the value. If it may not lower it, keepFloor
// returns desired and the refusal. It limits alarms and scheduled tasks only: a caller may choose any size.
func (o Operations) keepFloor(tx *fsm.Tx, g *autoscaling.Group, to int32, a *capacityRequest) (int32, *refusal) {
	isTask := a.trigger.Kind == autoscaling.TriggerAlarm || a.trigger.Kind == autoscaling.TriggerScheduled
	if o.Floor == nil || !isTask || to >= g.Desired {
		return to, nil
	}
	floor, objection := o.Floor(tx.Reader, g, tx.Now())
	switch {
	case objection != "":
		return g.Desired, refuse(autoscaling.WrongState, note.ScaleInWaits(g.ID, objection))
	case floor >= g.Desired:
		return g.Desired, refuse(autoscaling.NoChange, note.DesiredAtFloor(g.ID, g.Desired, floor))
	case floor > to:
		a.clamp = scaling.ClampNone
		return floor, nil
	}
	return to, nil
}

// waitsForFloor reports whether the activity records a scale-in that the floor has refused. That may pass: a rule keeps the
// capacity for a while after its data is back.
func (o Operations) waitsForFloor(tx *fsm.Tx, a *autoscaling.Activity) bool {
	g := tx.Group(a.Group)
	if o.Floor == nil || a.Kind != autoscaling.ScaleIn || g.Desired <= g.Min {
		return false
	}
	floor, objection := o.Floor(tx.Reader, g, tx.Now())
	stillObjects := a.Reason == autoscaling.WrongState && objection != ""
	stillAtFloor := a.Reason == autoscaling.NoChange && floor >= g.Desired
	return stillObjects || stillAtFloor
}
