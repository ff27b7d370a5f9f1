package plan

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// demandSizeLevel is the state level that can store a demand size, and the setting that turns it off.
const demandSizeLevel = 4

// SeeTraffic takes a sample of the group's traffic, and sets its Serving. It reports whether to call Evaluate now.
func (s *Rules) SeeTraffic(r fsm.Reader, group autoscaling.UID, now autoscaling.Time, t scaling.Traffic) (isUrgent bool) {
	if !r.HasLevel(demandSizeLevel) {
		return false
	}
	t.Serving = float64(r.Counts(group).Serving)
	return s.scaler.SeeTraffic(now, t)
}

// continueDemandSize gives the rules of a new term what the one before knew. An overload may well cause a failover, and
// without the usual arrivals the group would only double.
func (s *Rules) continueDemandSize(g *autoscaling.Group, now autoscaling.Time, samples Samples) {
	s.scaler.RestoreDemandSize(now, g.DemandSize)
	if len(g.Balancers) == 0 {
		return
	}
	requests := autoscaling.Metric{Source: autoscaling.MetricSourceBalancer, Name: autoscaling.MetricRequests}
	if level := ruleLevel(g, &requests, scaling.UsualOver, now, samples); level.Present {
		s.scaler.RecallArrivals(level.Mean)
	}
}

// demandSize returns what to write about the group's demand size, or nil.
func (s *Rules) demandSize(g *autoscaling.Group) Fact {
	decided := s.scaler.DemandSize()
	if decided == *cmp.Or(g.DemandSize, &autoscaling.DemandSize{}) {
		return nil
	}
	group := g.UID
	return func(tx *fsm.Tx) { setDemandSize(tx, group, decided) }
}

// setDemandSize stores a demand size with its condition. It removes both if d is zero, or if no rule follows it.
func setDemandSize(tx *fsm.Tx, group autoscaling.UID, d autoscaling.DemandSize) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		g.DemandSize = nil
		if d.Size > 0 && scalesFromQueue(tx.Reader, group) {
			g.DemandSize = &d
		}
		if why := scaling.WhyGrowthDidNotHelp(g.DemandSize); why != "" {
			lifecycle.RaiseCondition(tx, g, autoscaling.ConditionGrowthDidNotHelp, "RESPONSES_DID_NOT_RISE", why)
		} else {
			lifecycle.ClearCondition(tx, g, autoscaling.ConditionGrowthDidNotHelp)
		}
		return true
	})
}

// scalesFromQueue reports whether an active rule of the group follows the demand size.
func scalesFromQueue(r fsm.Reader, group autoscaling.UID) bool {
	for rule := range r.Rules(group) {
		if rule.ScalesFromQueue() && !rule.Disabled && !rule.Observes {
			return true
		}
	}
	return false
}

// decideDemandSize removes a demand size whose rule has gone, since no evaluation may follow.
func (l *look) decideDemandSize() {
	group := l.g.UID
	if l.g.DemandSize == nil || scalesFromQueue(l.r, group) {
		return
	}
	l.decide("demand size", func(tx *fsm.Tx) {
		if g := tx.Group(group); g != nil && g.DemandSize != nil {
			setDemandSize(tx, group, *g.DemandSize)
		}
	})
}
