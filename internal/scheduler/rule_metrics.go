package scheduler

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// maxSampledRules bounds the rules of a group that have samples. Their series must leave capacity for those that rules
// and alarms read.
const maxSampledRules = 10

// recordStatuses stores an evaluation of a group's rules as samples of the source "rule", unless a configured source
// has that name.
func (s *Scheduler) recordStatuses(group autoscaling.UID, statuses []autoscaling.RuleStatus) {
	if s.MetricSources[autoscaling.MetricSourceRule] != nil {
		return
	}
	view := s.State.View()
	statuses = statuses[:min(len(statuses), maxSampledRules)]
	batch := make([]metrics.Sample, 0, 3*len(statuses))
	for _, status := range statuses {
		rule := view.Rule(group, status.Rule)
		if rule == nil {
			continue
		}
		add := func(metric string, value float64) {
			batch = append(batch, metrics.Sample{Metric: status.Rule + "/" + metric, Value: value})
		}
		add(autoscaling.MetricRecommendation, float64(status.Capacity))
		if status.HasLoad(rule) {
			add(autoscaling.MetricLoad, status.Load)
			if rule.TargetTracking != nil {
				add(autoscaling.MetricForecast, status.Forecast)
			}
		}
	}
	if len(batch) == 0 {
		return
	}
	if err := s.Measured(group, autoscaling.MetricSourceRule, batch); err != nil {
		s.log.Debug("samples of rules are not stored", "group", group, "error", err)
	}
}

// AlarmObjection returns why the group's alarms forbid any scale-in now. It returns "" unless this node leads. Any
// goroutine may call it.
func (s *Scheduler) AlarmObjection(r fsm.Reader, g *autoscaling.Group) note.Note {
	t := s.current.Load()
	if t == nil {
		return ""
	}
	return plan.AlarmObjection(r, g, s.Now(), t.alarmInputs())
}

// ruleGauges show the latest evaluation of continuous rules to Prometheus.
type ruleGauges struct{ recommendation, value, load, state *prometheus.Desc }

func newRuleGauges() ruleGauges {
	return ruleGauges{
		recommendation: prometheus.NewDesc("autoscaling_rule_recommendation",
			"Capacity that the continuous rule recommends, before the group's bounds apply.",
			[]string{"namespace", "group", "rule"}, nil),
		value: prometheus.NewDesc("autoscaling_rule_value",
			"Value of the metric that the continuous rule reads; absent while the rule is blind.",
			[]string{"namespace", "group", "rule"}, nil),
		load: prometheus.NewDesc("autoscaling_rule_load",
			"Load of the whole group in the unit of the rule's metric; absent while the rule is blind.",
			[]string{"namespace", "group", "rule"}, nil),
		state: prometheus.NewDesc("autoscaling_rule_state", "1 for the state that the continuous rule is in, 0 for the others.",
			[]string{"namespace", "group", "rule", "state"}, nil),
	}
}

var ruleStates = []autoscaling.RuleState{
	autoscaling.RuleTracking, autoscaling.RuleBlind, autoscaling.RuleHeld, autoscaling.RuleObserving,
}

func (m ruleGauges) collect(c chan<- prometheus.Metric, r fsm.Reader, g *autoscaling.Group, statuses []autoscaling.RuleStatus) {
	for _, s := range statuses {
		c <- prometheus.MustNewConstMetric(m.recommendation, prometheus.GaugeValue, float64(s.Capacity), g.Namespace, g.ID, s.Rule)
		if rule := r.Rule(g.UID, s.Rule); rule != nil && s.HasLoad(rule) {
			c <- prometheus.MustNewConstMetric(m.value, prometheus.GaugeValue, s.Value, g.Namespace, g.ID, s.Rule)
			c <- prometheus.MustNewConstMetric(m.load, prometheus.GaugeValue, s.Load, g.Namespace, g.ID, s.Rule)
		}
		for _, state := range ruleStates {
			value := 0.0
			if s.State == state {
				value = 1
			}
			c <- prometheus.MustNewConstMetric(m.state, prometheus.GaugeValue, value, g.Namespace, g.ID, s.Rule, string(state))
		}
	}
}
