package v1

import (
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ruleStatuses returns the latest evaluations of a group's enabled continuous rules. Only the leader has them. All reads but
// STALE ones are handled there, whichever node was called.
func (a *api) ruleStatuses(group autoscaling.UID, only ...string) []autoscaling.RuleStatus {
	if a.evaluations == nil {
		return nil
	}
	return a.evaluations.RuleStatuses(group, only...)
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
