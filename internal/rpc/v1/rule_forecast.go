package v1

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// forecastSpan is how far a forecast looks back, and how far ahead.
const forecastSpan = 24 * time.Hour

func (s ruleService) ForecastRule(ctx context.Context, req *pb.ForecastRuleRequest) (*pb.ForecastRuleResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	g, rule, err := control.FindRule(v.Reader, childName(req.GetName()))
	if err != nil {
		return nil, err
	}
	if rule.TargetTracking == nil || !rule.TargetTracking.Predictive {
		return nil, autoscaling.Errorf(autoscaling.WrongState,
			"rule %s of group %s has no forecast: it is not a predictive target tracking rule", rule.ID, g.ID)
	}
	return forecastMessage(v.Reader, rule, s.node.Now()), nil
}

// forecastMessage shows what a predictive rule has replicated. The profile of a past slot has only the days before it,
// so it is what the rule expected then.
func forecastMessage(r fsm.Reader, rule *autoscaling.Rule, now autoscaling.Time) *pb.ForecastRuleResponse {
	current := now - now%autoscaling.Time(autoscaling.Slot.Microseconds())
	first := current.Add(-forecastSpan)
	loads, profile := map[autoscaling.Time]float64{}, &scaling.Profile{}
	if l := r.Learned(rule.Group, rule.ID); l != nil && l.Metric == rule.TargetTracking.Metric.Fingerprint() {
		profile = scaling.NewProfile(l, r.LearnedSlots(rule.Group, rule.ID))
		profile.Zone, _ = autoscaling.ParseZone(rule.TargetTracking.TimeZone) // ValidateRule has accepted it
		for start, slot := range r.LearnedSlots(rule.Group, rule.ID) {
			if start >= first && start < current {
				loads[start] = float64(slot.Load)
			}
		}
	}
	m := &pb.ForecastRuleResponse{}
	compared, exceeded := 0, 0
	for start := first; start < current.Add(forecastSpan); start = start.Add(autoscaling.Slot) {
		slot := &pb.ForecastRuleResponse_Slot{Time: timestamp(start)}
		m.Slots = append(m.Slots, slot)
		if load, ok := loads[start]; ok {
			slot.Load = &load
		}
		if expected, reserve, ok := profile.At(start, rule.TargetTracking.Headroom); ok {
			slot.Profile, slot.Reserve = &expected, &reserve
		}
		if slot.Load == nil || slot.Profile == nil {
			continue
		}
		if compared++; *slot.Load > *slot.Profile+*slot.Reserve {
			exceeded++
		}
	}
	if compared > 0 {
		m.ExceededPercent = new(100 * float64(exceeded) / float64(compared))
	}
	return m
}
