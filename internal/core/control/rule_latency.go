package control

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// checkNewLatencyRule refuses a latency rule for a group that has one, or whose requests it could not judge.
func (o Operations) checkNewLatencyRule(r fsm.Reader, g *autoscaling.Group) error {
	if other := latencyRuleOf(r, g); other != nil {
		return autoscaling.FieldErrorf("latency",
			"group %s already has the latency rule %s, and can have only one: update that rule", g.ID, other.ID)
	}
	if lack := o.lackOfBalancer(g); lack != "" {
		return autoscaling.FieldErrorf("latency", "%s", lack)
	}
	if v, missing := assess.NamedVersion(r, g); missing == nil && v.Template.HasWeights() {
		return autoscaling.FieldErrorf("latency", "%s", needsNoWeights)
	}
	return nil
}

// checkKeepsLatencyRule refuses a change of a group after which its latency rule could not have been created.
func (o Operations) checkKeepsLatencyRule(r fsm.Reader, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	rule := latencyRuleOf(r, g)
	if rule == nil {
		return nil
	}
	samePools := slices.EqualFunc(g.Balancers, old.Balancers, autoscaling.BalancerRef.SamePool)
	if lack := o.lackOfBalancer(g); lack != "" && !samePools {
		return autoscaling.FieldErrorf("balancers", "latency rule %s %s: delete the rule first", rule.ID, lack)
	}
	v, missing := assess.NamedVersion(r, g)
	if missing == nil && v.Template.HasWeights() && g.Configuration != old.Configuration {
		return autoscaling.FieldErrorf("configuration", "latency rule %s %s", rule.ID, needsNoWeights)
	}
	return nil
}

func latencyRuleOf(r fsm.Reader, g *autoscaling.Group) *autoscaling.Rule {
	for rule := range r.Rules(g.UID) {
		if rule.Latency() != nil {
			return rule
		}
	}
	return nil
}

// lackOfBalancer returns why a latency rule cannot work with the group's balancers, or "". One pool must see all
// requests, or the witness would get several at a time.
func (o Operations) lackOfBalancer(g *autoscaling.Group) string {
	for _, b := range g.Balancers {
		switch pool := o.Platform.Pool(b.Provider, b.Pool); {
		case pool.CannotHold:
			return fmt.Sprintf("needs a balancer of type builtin, and %s has another type", b.Provider)
		case pool.TCP:
			return fmt.Sprintf("needs a pool in mode http, and pool %s of %s has mode tcp", b.Pool, b.Provider)
		}
	}
	if n := len(g.Balancers); n != 1 {
		return fmt.Sprintf("needs group %s in exactly one pool of a built-in balancer, not in %d", g.ID, n)
	}
	return ""
}

const needsNoWeights = "needs instance types of weight 1, since the balancer gives all instances the same load"
