package plan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Responses is what the balancers have counted for a group's latency rule since it last asked.
type Responses struct {
	scaling.Responses
	ByNode map[string]float64 // requests
}

// latencyStatus returns what to write about the group's latency rule, or nil. desired is what the rules have decided.
func (s *Rules) latencyStatus(r fsm.Reader, g *autoscaling.Group, desired int32) Fact {
	rule, belief := s.scaler.Belief()
	if rule == nil {
		return nil
	}
	was := *cmp.Or(g.Latency, &autoscaling.LatencyStatus{})
	status := autoscaling.LatencyStatus{Rule: rule.UID, Resets: rule.Resets, Objective: *rule.Latency(), Belief: belief}
	hasSpare := r.Counts(g.UID).Serving >= desired || was.Witness != ""
	if belief.Episode.HasWitness && hasSpare && mayHaveWitness(g, rule) {
		status.Witness = chooseWitness(r, g, was.Witness, belief.Episode.IsSwamped)
		status.WitnessNode = chooseNode(s.requestsByNode, was.WitnessNode)
	}
	if rule.Observes || desired == 0 { // no witness could take it back
		status.Belief.Episode.NotFromLoad = false
	}
	if status == was {
		return nil
	}
	return func(tx *fsm.Tx) {
		if latencyRuleOf(tx.Reader, g.UID, &status) != nil {
			setLatencyStatus(tx, g.UID, &status)
		}
	}
}

func mayHaveWitness(g *autoscaling.Group, rule *autoscaling.Rule) bool {
	return !rule.Observes && !g.Refresh.Runs() && g.State == autoscaling.GroupActive
}

// chooseWitness keeps the witness while it is healthy. A new one is the oldest instance, whose caches are warm. The only
// healthy instance is none.
func chooseWitness(r fsm.Reader, g *autoscaling.Group, was autoscaling.InstanceID, swamped bool) autoscaling.InstanceID {
	healthy := slices.DeleteFunc(slices.Collect(r.Instances(g.UID)), func(i *autoscaling.Instance) bool {
		return i.State != autoscaling.InService || i.Health == autoscaling.HealthUnhealthy
	})
	byAge := func(a, b *autoscaling.Instance) int { return cmp.Compare(a.CreateTime, b.CreateTime) }
	switch {
	case len(healthy) < 2:
		return ""
	case slices.ContainsFunc(healthy, func(i *autoscaling.Instance) bool { return i.ID == was }):
		return was
	case swamped: // the newest has the shortest backlog
		return slices.MaxFunc(healthy, byAge).ID
	}
	return slices.MinFunc(healthy, byAge).ID
}

// chooseNode keeps the node that sends to the witness, unless another has over twice its requests.
func chooseNode(requests map[string]float64, node string) string {
	for _, other := range slices.Sorted(maps.Keys(requests)) {
		if requests[other] > 2*requests[node] {
			node = other
		}
	}
	return node
}

// latencyRuleOf returns the enabled rule for which the status holds, or nil.
func latencyRuleOf(r fsm.Reader, group autoscaling.UID, status *autoscaling.LatencyStatus) *autoscaling.Rule {
	for rule := range r.Rules(group) {
		if status.IsOf(rule) && !rule.Disabled {
			return rule
		}
	}
	return nil
}

func setLatencyStatus(tx *fsm.Tx, group autoscaling.UID, status *autoscaling.LatencyStatus) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if g.Latency = status; status != nil && status.Belief.Episode.NotFromLoad {
			lifecycle.RaiseCondition(tx, g, autoscaling.ConditionLatencyNotFromLoad, "WITNESS_IS_SLOW", note.LatencyNotFromLoad())
		} else {
			lifecycle.ClearCondition(tx, g, autoscaling.ConditionLatencyNotFromLoad)
		}
		return true
	})
}

// validLatencyStatus returns the group's status without what no longer holds, since no evaluation may follow.
func validLatencyStatus(r fsm.Reader, g *autoscaling.Group) *autoscaling.LatencyStatus {
	switch rule := latencyRuleOf(r, g.UID, g.Latency); {
	case rule == nil:
		return nil
	case g.Latency.Witness == "" || mayHaveWitness(g, rule):
		return g.Latency
	}
	status := *g.Latency
	status.Witness, status.WitnessNode = "", ""
	return &status
}

func (l *look) decideLatency() {
	if l.g.Latency == nil || validLatencyStatus(l.r, l.g) == l.g.Latency {
		return
	}
	group := l.g.UID
	l.decide("latency", func(tx *fsm.Tx) {
		if g := tx.Group(group); g != nil {
			setLatencyStatus(tx, group, validLatencyStatus(tx.Reader, g))
		}
	})
}
