package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// endOverruledOutages ends each hold for an outage during which a person has chosen a size.
func (s *Rules) endOverruledOutages(r fsm.Reader, g *autoscaling.Group) {
	for rule, outage := range s.scaler.Outages() {
		if wasSizedByHand(r, g, outage.Since) {
			s.scaler.EndOutage(rule)
		}
	}
}

// wasSizedByHand reports whether a person has changed the desired capacity since a time. It reads the activities, which survive a
// change of leader. Schedules, alarms and the removal of a single instance say nothing about an outage.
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

// newOutages returns what there is to write about outages that have begun, or nil. It cannot wait for a slot, since a
// rule learns none during an outage.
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
