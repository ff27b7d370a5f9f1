package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// longestStop is how long the canary waits for an instance to stop. One on a lost host never does.
const longestStop = 2 * time.Minute

// Traffic is a sample of a group's balancers, without what the state knows.
type Traffic struct {
	scaling.Traffic
	Good, Errors map[autoscaling.InstanceID]float64 // see scaling.InstanceTraffic
}

// SeeTraffic takes a sample of the group's traffic. It reports whether to call Evaluate now.
func (s *Rules) SeeTraffic(r fsm.Reader, group autoscaling.UID, now autoscaling.Time, t Traffic) (isUrgent bool) {
	t.Serving = float64(r.Counts(group).Serving)
	if s.scaler.ComparesInstances() {
		t.addInstances(r, group, now)
	}
	return s.scaler.SeeTraffic(now, t.Traffic)
}

func (t *Traffic) addInstances(r fsm.Reader, group autoscaling.UID, now autoscaling.Time) {
	for _, i := range slices.SortedFunc(r.Instances(group), placement.ByServiceTime) {
		if i.State == autoscaling.InService {
			t.Instances = append(t.Instances, scaling.InstanceTraffic{
				Age: now.Sub(i.StateTime), Capacity: i.Capacity(), IsProtected: i.Protected,
				Good: t.Good[i.ID], Errors: t.Errors[i.ID],
			})
		}
		isLeaving := i.State.LeavingForGood() || i.State == autoscaling.Parking
		if isLeaving && !i.Stopped && now.Sub(i.StateTime) < longestStop {
			t.IsStopping = true
		}
	}
}

// continueDemandSize gives the rules of a new term what the one before knew. An overload may well cause a failover, and
// without the usual arrivals the group would only double.
func (s *Rules) continueDemandSize(g *autoscaling.Group, now autoscaling.Time, samples Samples) {
	s.scaler.RestoreDemandSize(now, g.DemandSize)
	s.scaler.RestoreGrowth(g.Growth)
	if len(g.Balancers) == 0 {
		return
	}
	requests := autoscaling.Metric{Source: autoscaling.MetricSourceBalancer, Name: autoscaling.MetricRequests}
	if level := ruleLevel(g, &requests, scaling.UsualOver, now, samples); level.Present {
		s.scaler.RecallArrivals(level.Mean)
	}
}

// demandSize returns what to write about the group's demand size and its growth, or nil.
func (s *Rules) demandSize(r fsm.Reader, g *autoscaling.Group) Fact {
	demand := s.scaler.DemandSize()
	growth := s.scaler.Growth()
	if demand == *cmp.Or(g.DemandSize, &autoscaling.DemandSize{}) && growth == *cmp.Or(g.Growth, &autoscaling.Growth{}) {
		return nil
	}
	group := g.UID
	return func(tx *fsm.Tx) { setDemandSize(tx, group, demand, growth) }
}

// setDemandSize stores both records with their condition. It removes one that is zero, or that no rule follows.
func setDemandSize(tx *fsm.Tx, group autoscaling.UID, demand autoscaling.DemandSize, growth autoscaling.Growth) {
	isFollowed := scalesFromQueue(tx.Reader, group)
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		g.DemandSize = nil
		g.Growth = nil
		if isFollowed && demand.Size > 0 {
			g.DemandSize = &demand
		}
		if isFollowed && growth != (autoscaling.Growth{}) {
			g.Growth = &growth
		}
		const condition = autoscaling.ConditionGrowthDidNotHelp
		switch {
		case g.Growth.IsHeld():
			lifecycle.RaiseCondition(tx, g, condition, "NEW_INSTANCES_FAIL", scaling.WhyGrowthIsHeld(g.Growth))
		case g.DemandSize.DidNotHelp():
			why := scaling.WithShortage(scaling.WhyGrowthDidNotHelp(g.DemandSize), g.UsedUpConnections())
			lifecycle.RaiseCondition(tx, g, condition, "RESPONSES_DID_NOT_RISE", why)
		default:
			lifecycle.ClearCondition(tx, g, condition)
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

// decideDemandSize removes both records once their rule has gone, since no evaluation may follow.
func (l *look) decideDemandSize() {
	group := l.g.UID
	hasNone := l.g.DemandSize == nil && l.g.Growth == nil
	if hasNone || scalesFromQueue(l.r, group) {
		return
	}
	l.decide("demand size", func(tx *fsm.Tx) {
		if tx.Group(group) != nil && !scalesFromQueue(tx.Reader, group) {
			setDemandSize(tx, group, autoscaling.DemandSize{}, autoscaling.Growth{})
		}
	})
}
