package explain

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// continuousRules says which rule sets the capacity, and then why each other one does not.
func (t *explainer) continuousRules(statuses []autoscaling.RuleStatus) {
	if t.group.State == autoscaling.GroupDeleting || t.group.State == autoscaling.GroupDeleted {
		return
	}
	var winner *autoscaling.RuleStatus
	for rule := range t.Rules(t.group.UID) {
		if s := rule.StatusIn(statuses); s != nil && s.Wins && rule.IsActive() {
			winner = s
			t.winningRule(rule, s)
		}
	}
	for rule := range t.Rules(t.group.UID) {
		if s := rule.StatusIn(statuses); rule.IsContinuous() && (s == nil || s != winner) {
			t.otherRule(rule, s, winner)
		}
		if s := rule.StatusIn(statuses); s != nil && s.Belief != "" {
			t.add(Present, fmt.Sprintf("rule %s believes that %s", rule.ID, s.Belief.String()), 0, t.ruleLink(rule.ID))
		}
	}
}

// winningRule describes the active rule with the largest recommendation.
func (t *explainer) winningRule(rule *autoscaling.Rule, s *autoscaling.RuleStatus) {
	g := t.group
	topic, text := Present, fmt.Sprintf("rule %s sets the capacity with %d", rule.ID, s.Capacity)
	largest := fmt.Sprintf("rule %s has the largest recommendation, %d", rule.ID, s.Capacity)
	switch {
	case s.State == autoscaling.RuleBlind:
		t.blindRule(rule, s)
		return
	case s.Capacity > g.Max:
		topic, text = Problem, fmt.Sprintf("%s, but the group cannot grow beyond %d", largest, g.Max)
	case s.Capacity < g.Min && g.Desired == g.Min:
		text = fmt.Sprintf("%s, and min_size keeps %d", largest, g.Min)
	case s.State == autoscaling.RuleHeld:
		text = largest + ", but is held"
	case s.Capacity < g.Desired && rule.Window != nil:
		text = largest + ", but a window does not lower the capacity"
	case s.Capacity != g.Desired:
		text = largest
	}
	t.add(topic, withReason(text, s.Reason.String()), 0, t.ruleLink(rule.ID))
	if tracking := rule.TargetTracking; tracking != nil {
		text := fmt.Sprintf("its metric is %s for each instance, and the load is the total of all", formatNumber(s.Value))
		if tracking.Predictive {
			text += "; the forecast looks ahead by the launch time, " + formatDuration(s.LaunchTime)
		}
		t.add(topic, text, 0)
	}
}

// otherRule says why a continuous rule does not set the capacity. s and winner may be nil.
func (t *explainer) otherRule(rule *autoscaling.Rule, s, winner *autoscaling.RuleStatus) {
	text := "rule " + rule.ID
	switch {
	case rule.Disabled:
		t.add(Present, text+" is disabled", 0, t.ruleLink(rule.ID))
		return
	case s == nil:
		t.add(Present, text+" has no status: only the leader has one, once it has evaluated the rule", 0, t.ruleLink(rule.ID))
		return
	case s.State == autoscaling.RuleBlind:
		t.blindRule(rule, s)
		return
	case rule.Observes:
		text += fmt.Sprintf(" only observes, and would recommend %d", s.Capacity)
	case winner == nil:
		text += " asks for no capacity"
	case s.Capacity < winner.Capacity:
		text += fmt.Sprintf(" recommends %d, less than rule %s", s.Capacity, winner.Rule)
	default:
		text += fmt.Sprintf(" recommends %d too", s.Capacity)
	}
	t.add(Present, withReason(text, s.Reason.String()), 0, t.ruleLink(rule.ID))
}

func (t *explainer) blindRule(rule *autoscaling.Rule, s *autoscaling.RuleStatus) {
	topic := Problem
	if awaitsFirstSample(rule, t.now) {
		topic = Present
	}
	text := fmt.Sprintf("rule %s has been blind since %s", rule.ID, formatTime(s.Since))
	t.add(topic, withReason(text, s.Reason.String()), s.Since, t.ruleLink(rule.ID))
	t.add(topic, whileBlind(rule), 0)
}

// AddObjection adds to the explanation of a group why its alarms forbid scale-in, if they do and it could shrink.
func (e *Explanation) AddObjection(g *autoscaling.Group, objection note.Note) {
	if objection != "" && g.State == autoscaling.GroupActive && g.Desired > g.Min {
		text := sentence("no rule or task makes it smaller now: " + objection.String())
		e.Statements = append(e.Statements, Statement{Topic: Present, Text: text})
		e.say(text)
	}
}

// decision describes what the continuous rules recommended when they started an activity.
func (t *explainer) decision(topic Topic, id autoscaling.ActivityID) {
	a := t.Activity(id)
	if a == nil || a.Decision == nil || len(a.Decision.Recommendations) == 0 {
		return
	}
	var parts []string
	var links []Link
	for _, r := range a.Decision.Recommendations {
		parts, links = append(parts, describeRecommendation(r)), append(links, t.ruleLink(r.Rule))
	}
	text := "at that time, " + joinWords(parts)
	if len(parts) > 1 {
		text += "; rule " + a.Decision.Winner + " won"
	}
	if clamp := a.Decision.Clamp; clamp != "" {
		text += fmt.Sprintf("; %s made it %d", strings.ToLower(clamp), a.To)
	}
	t.add(topic, text, 0, links...)
}

// describeRecommendation leaves out the numbers that are 0: a record does not tell them from those that a rule lacks.
func describeRecommendation(r autoscaling.Recommendation) string {
	text := fmt.Sprintf("rule %s recommended %d", r.Rule, r.Capacity)
	var numbers []string
	if r.Value != r.Load {
		numbers = append(numbers, "metric "+formatNumber(r.Value))
	}
	if r.Load != 0 {
		numbers = append(numbers, "load "+formatNumber(r.Load))
	}
	if r.Reserve != 0 || r.Forecast != 0 && r.Forecast != r.Load {
		numbers = append(numbers, "forecast "+formatNumber(r.Forecast)+" + reserve "+formatNumber(r.Reserve))
	}
	if numbers == nil {
		return text
	}
	return text + " (" + strings.Join(numbers, ", ") + ")"
}

// formatNumber formats a measurement with four significant digits, or as an integer if that has more.
func formatNumber(v float64) string {
	if math.Abs(v) >= 1000 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 4, 64)
}

func (t *explainer) ruleLink(id string) Link {
	g := t.group
	return Link{
		Kind: autoscaling.KindRule,
		Name: autoscaling.RuleResource(g.Namespace, g.ID, id),
		ARI:  autoscaling.RuleARI(t.cluster, g.Namespace, g.ID, id),
	}
}
