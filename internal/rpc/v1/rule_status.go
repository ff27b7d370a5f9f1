package v1

import (
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ruleStatus returns the latest evaluation of an enabled continuous rule, or nil. Only the leader has one. All reads but
// STALE ones are handled there, whichever node was called.
func (a *api) ruleStatus(rule *autoscaling.Rule) *pb.Rule_Status {
	if !rule.IsContinuous() {
		return nil
	}
	if s := rule.StatusIn(a.ruleStatuses(rule.Group)); s != nil {
		return ruleStatusMessage(rule, *s)
	}
	return nil
}

func (a *api) ruleStatuses(group autoscaling.UID) []autoscaling.RuleStatus {
	if a.evaluations == nil {
		return nil
	}
	return a.evaluations.RuleStatuses(group)
}

// ruleStatusMessage shows a status. Numbers that the rule does not have are unset.
func ruleStatusMessage(rule *autoscaling.Rule, s autoscaling.RuleStatus) *pb.Rule_Status {
	m := &pb.Rule_Status{
		Time: timestamp(s.Time), State: enum[pb.Rule_Status_State](pb.Rule_Status_State_value, string(s.State)),
		Recommendation: &s.Capacity, LaunchTime: duration(s.LaunchTime), Reason: s.Reason.String(),
	}
	if s.Target > 0 {
		m.LearnedTarget, m.Belief = &s.Target, s.Belief.String()
	}
	if s.DemandSize > 0 {
		m.DemandSize = &s.DemandSize
	}
	if !s.HasLoad(rule) {
		return m
	}
	m.Value, m.Load = &s.Value, &s.Load
	if rule.TargetTracking != nil {
		m.Forecast, m.Reserve = &s.Forecast, &s.Reserve
	}
	return m
}
