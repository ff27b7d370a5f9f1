package explain

import (
	"cmp"
	"fmt"
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// The findings about continuous rules.
const (
	KindRuleBlind = "RULE_WITHOUT_DATA"
	KindHeldAtMax = "HELD_AT_MAX_SIZE"
)

// heldAtMaxAfter is how long max_size may hold a group before that is a finding.
const heldAtMaxAfter = 10 * time.Minute

// Evaluations has the latest evaluation of continuous rules.
type Evaluations interface {
	// RuleStatuses returns those of a group's enabled rules, or of the ones named. A node that does not lead has none.
	RuleStatuses(group autoscaling.UID, only ...string) []autoscaling.RuleStatus
}

// RuleFindings returns the blind rules of the groups, their requests that are held, and the groups that max_size holds.
// evaluations may be nil.
func RuleFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], evaluations Evaluations, now autoscaling.Time) []Finding {
	f := &finder{Reader: r, now: now}
	for g := range groups {
		if isGoing(g) {
			continue
		}
		if !hasContinuousRule(r, g) {
			f.heldRequests(g, nil)
			continue
		}
		var statuses []autoscaling.RuleStatus
		if evaluations != nil {
			statuses = evaluations.RuleStatuses(g.UID)
		}
		f.heldRequests(g, statuses)
		f.blindRules(g, statuses)
		f.heldAtMax(g, statuses)
		f.missedLoad(g, statuses)
	}
	return f.sorted()
}

func hasContinuousRule(r fsm.Reader, g *autoscaling.Group) bool {
	for rule := range r.Rules(g.UID) {
		if rule.IsContinuous() {
			return true
		}
	}
	return false
}

// blindRules adds the rules without data. It does not wait for a duration, which each new leader would start again.
func (f *finder) blindRules(g *autoscaling.Group, statuses []autoscaling.RuleStatus) {
	for rule := range f.Rules(g.UID) {
		s := rule.StatusIn(statuses)
		if s == nil || s.State != autoscaling.RuleBlind || awaitsFirstSample(rule, f.now) || g.IsAsleep() {
			continue
		}
		found := Finding{
			Kind: KindRuleBlind, Severity: Warning, Resource: autoscaling.RuleResource(g.Namespace, g.ID, rule.ID),
			Group:   autoscaling.GroupResource(g.Namespace, g.ID),
			Problem: "rule " + rule.ID + " is blind", Cause: s.Reason.String(), Next: whileBlind(rule),
			Command: asctl(g.Namespace, "rule", "describe", g.ID+"/"+rule.ID), Since: s.Since,
		}
		if rule.Observes || rule.TargetTracking != nil && f.Counts(g.UID).ByState[autoscaling.InService] == 0 {
			found.Severity = Notice // it changes nothing, or there is nothing to measure
		} else {
			found.Advice = "repair its source; until then, `" + asctl(g.Namespace, "group set-desired", g.ID, "N") + "` sets the size"
		}
		f.add(found)
	}
}

// awaitsFirstSample reports whether a rule is too new to have data.
func awaitsFirstSample(rule *autoscaling.Rule, now autoscaling.Time) bool {
	_, period := rule.Measures()
	return now.Sub(rule.CreateTime).Abs() < 2*max(period, autoscaling.DefaultRulePeriod) // time may have been set back
}

// whileBlind says what a rule does without data.
func whileBlind(rule *autoscaling.Rule) string {
	if rule.Observes {
		return "it only observes, so the group is not affected"
	}
	s := "no rule or alarm makes the group smaller until it has data"
	switch b := rule.WhenBlind; {
	case b == nil:
	case b.Policy == autoscaling.BlindFallback:
		s += fmt.Sprintf("; after %s without data it recommends at least %d", formatDuration(b.After), b.Capacity)
	case b.Policy == autoscaling.BlindMax:
		s += fmt.Sprintf("; after %s without data it recommends max_size", formatDuration(b.After))
	}
	return s
}

// heldAtMax adds a finding if the rules have asked for more than max_size for too long. The duration is in the
// replicated history, so any node knows it; the leader's statuses end the finding before the slot does.
func (f *finder) heldAtMax(g *autoscaling.Group, statuses []autoscaling.RuleStatus) {
	since := f.HeldAtMaxSince(g.UID, f.now)
	if since == autoscaling.Never || f.now.Sub(since) < heldAtMaxAfter || g.Desired < g.Max || g.Exclusive ||
		!assess.HasActiveRule(f.Reader, g.UID) {
		return
	}
	var largest *autoscaling.RuleStatus
	unknown := false
	for rule := range f.Rules(g.UID) {
		if !rule.IsActive() {
			continue
		}
		s := rule.StatusIn(statuses)
		unknown = unknown || s == nil || s.State == autoscaling.RuleBlind
		if s != nil && s.Capacity > g.Max && (largest == nil || s.Capacity > largest.Capacity) {
			largest = s
		}
	}
	cause := "its rules recommend more"
	if largest != nil {
		cause = withReason(fmt.Sprintf("rule %s recommends %d", largest.Rule, largest.Capacity), largest.Reason.String())
	} else if !unknown {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindHeldAtMax, Severity: Warning, Resource: name, Group: name, Since: since, Cause: cause,
		Problem: fmt.Sprintf("group %s has been held at max_size %d for %s", g.ID, g.Max, formatDuration(f.now.Sub(since))),
		Next: "it does not grow further; before you raise max_size, check that the metric falls when instances are added, " +
			"or the group ends at any max_size",
		Command: asctl(g.Namespace, "rule", "list", g.ID),
	}
	if largest != nil {
		size := max(g.Max+1, min(largest.Capacity, 2*g.Max)) // a rule whose metric does not fall asks for any size
		found.Command = raiseMaxCommand(g, size)
		f.blameReserve(&found, g, largest)
	}
	f.add(found)
}

// blameReserve names the reserve as the cause if max_size is enough for the load. If the rule plans for more than
// twice the load, the advice is about the rule and not about max_size.
func (f *finder) blameReserve(found *Finding, g *autoscaling.Group, s *autoscaling.RuleStatus) {
	rule := f.Rule(g.UID, s.Rule)
	t := rule.TargetTracking
	if t == nil || !t.Predictive || s.Load > cmp.Or(t.Target, s.Target)*float64(g.Max-rule.Spare) {
		return
	}
	found.Cause = "the load fits max_size, but the reserve does not; " + found.Cause
	switch name := g.ID + "/" + rule.ID; {
	case s.Forecast+s.Reserve <= 2*s.Load:
	case t.Headroom > autoscaling.DefaultHeadroom:
		found.Next = "the reserve is a multiple of the rule's headroom, which is " + formatNumber(t.Headroom)
		found.Command = asctl(g.Namespace, "rule", "update", name,
			"--headroom", formatNumber(autoscaling.DefaultHeadroom))
	default:
		found.Next = "the rule remembers a high load for a week; if that was an incident, make the rule forget it"
		found.Command = asctl(g.Namespace, "rule", "reset", name)
	}
}
