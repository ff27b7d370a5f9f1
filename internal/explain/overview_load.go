package explain

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
)

// describeServing says how many instances serve, and how many start.
func (t *explainer) describeServing() string {
	g, c := t.group, t.Counts(t.group.UID)
	if g.IsAsleep() && g.State == autoscaling.GroupActive {
		return "group " + g.ID + " is asleep until a request wakes it"
	}
	s := fmt.Sprintf("group %s has %s in service", g.ID, countOf(c.ByState[autoscaling.InService], "instance"))
	parts := []string{s}
	if n := assess.LaunchingCount(c); n > 0 {
		parts = append(parts, fmt.Sprintf("%d starting", n))
	}
	if n := c.ByState[autoscaling.Standby]; n > 0 {
		parts = append(parts, fmt.Sprintf("%d on standby", n))
	}
	if c.Unhealthy > 0 {
		return fmt.Sprintf("%s, with %d unhealthy", joinWords(parts), c.Unhealthy)
	}
	return joinWords(parts)
}

// metricWords are the names and units of the metrics that the service itself measures.
var metricWords = map[string]struct{ name, unit string }{
	autoscaling.MetricCPU:               {"CPU", " %"},
	autoscaling.MetricMemory:            {"memory", " %"},
	autoscaling.MetricRequestsPerTarget: {"the load of an instance", " requests a second"},
	autoscaling.MetricOpenRequests:      {"the load of an instance", " open requests"},
}

// describeLoad compares the metric of the deciding rule with its target. It returns "" if no rule has a value.
func (t *explainer) describeLoad(statuses []autoscaling.RuleStatus) (text string) {
	for rule := range t.Rules(t.group.UID) {
		m, _ := rule.Measures()
		s := rule.StatusIn(statuses)
		if m == nil || s == nil || !rule.IsActive() || s.State == autoscaling.RuleBlind {
			continue
		}
		if text == "" || s.Wins {
			text = withFormula(t.describeMetric(rule, m, s), s)
		}
	}
	return text
}

// withFormula adds the rule's formula with its numbers, if it has one.
func withFormula(text string, s *autoscaling.RuleStatus) string {
	if parts, found := s.Reason.Find(note.FormulaLeadsTo("", "")); found && text != "" {
		return text + " (" + parts[0].String() + ")"
	}
	return text
}

func (t *explainer) describeMetric(rule *autoscaling.Rule, m *autoscaling.Metric, s *autoscaling.RuleStatus) string {
	w, isKnown := metricWords[m.Name]
	isOwn := m.Source == autoscaling.MetricSourceProvider || m.Source == autoscaling.MetricSourceBalancer
	if !isKnown || !isOwn || rule.Load != nil {
		w.name = cmp.Or(m.Name, "the metric") + " of rule " + rule.ID
		w.unit = ""
		if m.HasFormula() {
			w.name = "the formula of rule " + rule.ID
		} else if m.Name != "" {
			w.name = "metric " + m.Name
		}
	}
	if rule.Load != nil {
		return fmt.Sprintf("%s is at %s, and each instance is meant to take %s",
			w.name, roundNumber(s.Load), formatNumber(rule.Load.PerInstance))
	}
	serving := t.Counts(t.group.UID).ByState[autoscaling.InService]
	if serving == 0 {
		return ""
	}
	is := fmt.Sprintf("%s is at %s%s on %s", w.name, roundNumber(s.Value), w.unit, countOf(serving, "instance"))
	switch latency := rule.TargetTracking.Latency; {
	case latency == nil:
		return fmt.Sprintf("%s, and the target is %s%s", is, formatNumber(rule.TargetTracking.Target), w.unit)
	case s.Target > 0:
		return fmt.Sprintf("%s, and the target for responses within %s is %s%s",
			is, latency.Objective, roundNumber(s.Target), w.unit)
	}
	return is
}

// roundNumber formats a measurement with one decimal below 10, and with none from there on.
func roundNumber(v float64) string {
	if v >= 10 {
		return fmt.Sprintf("%.0f", v)
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", v), ".0")
}
