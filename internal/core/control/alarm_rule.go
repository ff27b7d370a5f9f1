package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/fsm"
)

// value returns the newest datapoint of an alarm of the report's group; nil: it is not known.
func (req AlarmReport) value(alarm string) *float64 {
	if alarm == req.ID && req.Evaluation.State != autoscaling.AlarmInsufficientData {
		return &req.Evaluation.Value
	}
	if v, known := req.OtherValues[alarm]; known {
		return &v
	}
	return nil
}

// ruleToRequest returns the alarm's rule to execute: of several enabled rules the one that proposes the largest
// capacity at the alarm's value, so that the group gets smaller only if all agree. An alarm's only rule is returned
// although it is disabled, so that the refusal is recorded; nil: there is none.
//
// The other rules are not tried when that one is refused. What refuses it, such as a cooldown or a running activity,
// would mostly refuse them too and leave a record of each in every period.
func ruleToRequest(r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask, req AlarmReport,
	now autoscaling.Time) (largest *autoscaling.Rule, proposal scaling.Proposal) {
	breach := ExecuteRuleRequest{MetricValue: req.value(a.ID), BreachThreshold: &a.Threshold, comparison: a.Comparison}
	for _, id := range a.Rules {
		rule := r.Rule(g.UID, id)
		if rule == nil || rule.Disabled && len(a.Rules) > 1 {
			continue
		}
		if p, _ := proposeRule(r, g, rule, breach, now); largest == nil || p.To > proposal.To {
			largest, proposal = rule, p
		}
	}
	return largest, proposal
}

// AlarmScalesIn reports whether the alarm's rules would make the group smaller. Of several alarms, these are to be
// reported last: they are held while another one wants more.
func AlarmScalesIn(r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask, req AlarmReport, now autoscaling.Time) bool {
	_, p := ruleToRequest(r, g, a, req, now)
	return p.ScalesIn()
}

// isOutvoted reports whether another alarm in ALARM wants at least the present capacity. A step rule whose alarm's
// value is not known does.
func isOutvoted(r fsm.Reader, g *autoscaling.Group, req AlarmReport, now autoscaling.Time) bool {
	for other := range r.AlarmTasks(g.UID) {
		if other.ID == req.ID || other.Disabled || other.State != autoscaling.AlarmAlarm {
			continue
		}
		if rule, p := ruleToRequest(r, g, other, req, now); rule != nil && !rule.Disabled && !p.ScalesIn() {
			return true
		}
	}
	return false
}
