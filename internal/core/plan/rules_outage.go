package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// When a balancer or a dependency fails, a group's load falls far below the usual one, but is likely to return. A scaling rule
// calls that an outage, and holds the capacity for the earlier load for up to an hour instead of scaling in (scaling/dip.go).
// This file stores the outage, so that a new leader continues the hold. It also ends the hold when a person sets the group's
// size, since that person's choice overrules the rule's guess.

// endOverruledOutages ends the hold of each rule if a person has resized the group since the rule's outage began.
func (s *Rules) endOverruledOutages(r fsm.Reader, g *autoscaling.Group) {
	for rule, outage := range s.scaler.Outages() {
		if wasSizedByHand(r, g, outage.Since) {
			s.scaler.EndOutage(rule)
		}
	}
}

// wasSizedByHand reports whether a person has changed the desired capacity at or after since. It reads the activities, which
// survive a change of leader. Schedules, alarms and the removal of a single instance say nothing about an outage.
func wasSizedByHand(r fsm.Reader, g *autoscaling.Group, since autoscaling.Time) bool {
	for a := range r.Activities(g.UID) { // newest first
		if a.StartTime < since {
			break
		}
		isResize := a.Kind == autoscaling.ScaleOut || a.Kind == autoscaling.ScaleIn
		if isResize && a.Trigger.Kind == autoscaling.TriggerManual && control.MovedDesired(a) {
			return true
		}
	}
	return false
}

// newOutages returns the writes that store the outages which are not stored yet, or nil. What a rule has learned is otherwise
// stored after each slot, five minutes of its load history. That is too late: a rule records no slots during an outage.
func (s *Rules) newOutages(r fsm.Reader, g *autoscaling.Group) (facts []Fact) {
	for rule, outage := range s.scaler.Outages() {
		if l := r.Learned(g.UID, rule.ID); l == nil || l.Outage == outage {
			continue
		}
		facts = append(facts, func(tx *fsm.Tx) {
			if l := tx.Learned(g.UID, rule.ID); l != nil {
				changed := *l
				changed.Outage = outage
				tx.PutLearned(g.UID, rule.ID, changed)
			}
		})
	}
	return facts
}
