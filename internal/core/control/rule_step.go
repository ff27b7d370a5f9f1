package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// checkBreach refuses a caller's request for a step rule unless it has what chooses the step.
func checkBreach(rule *autoscaling.Rule, req ExecuteRuleRequest) error {
	const required = "is required: rule %s is a step rule, and chooses its step by metric_value minus breach_threshold"
	switch {
	case req.MetricValue == nil:
		return autoscaling.FieldErrorf("metric_value", required, rule.ID)
	case req.BreachThreshold == nil:
		return autoscaling.FieldErrorf("breach_threshold", required, rule.ID)
	}
	return nil
}

// proposeRule returns what a triggered rule asks for now, and when the capacity that it counts as warming can be warm.
func proposeRule(r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule, req ExecuteRuleRequest,
	now autoscaling.Time) (p scaling.Proposal, warm autoscaling.Time) {
	in := scaling.InputOf(g)
	in.Value = req.MetricValue
	in.Threshold = req.BreachThreshold
	in.Comparison = req.comparison
	if rule.Step != nil {
		in.Warming, warm = assess.WarmingCapacity(r, g, now)
	}
	return scaling.Propose(rule, in), warm
}

// executeStep changes desired by the step that the request's value is in, or records why not. Warm-up takes the place
// of waiting for activities and cooldowns.
func (o Operations) executeStep(tx *fsm.Tx, g *autoscaling.Group, rule *autoscaling.Rule, req ExecuteRuleRequest,
	a *capacityRequest) (*autoscaling.Activity, error) {
	if req.Trigger == autoscaling.TriggerScheduled {
		return recordRefusal(tx, g, a, refuse(autoscaling.WrongState, note.StepNeedsValue(rule.ID))), nil
	}
	if err := checkBreach(rule, req); err != nil {
		return nil, err
	}
	p, warm := proposeRule(tx.Reader, g, rule, req, tx.Now())
	a.kind, a.allowBusy, a.allowInCooldown = p.Kind, true, !req.HonorCooldown
	if p.Step != 0 {
		a.reason = note.InStep(a.reason, *req.MetricValue, p.Step)
	}
	r := refuseRequest(tx, g, a)
	if r == nil {
		r = refuseStep(g, rule, p, warm)
	}
	if r != nil {
		return recordRefusal(tx, g, a, r), nil
	}
	return o.applyProposal(tx, g, p, a), nil
}

// refuseStep returns the refusals that only step rules have; nil: there is none.
func refuseStep(g *autoscaling.Group, rule *autoscaling.Rule, p scaling.Proposal, warm autoscaling.Time) *refusal {
	in := p.Input
	switch {
	case p.Step == 0:
		return refuse(autoscaling.NoChange, note.InNoStep(*in.Threshold, rule.ID, *in.Value))
	case p.Reason == autoscaling.Cooldown:
		r := refuse(p.Reason, note.StillWarming(g.ID, in.Warming, in.Desired))
		r.retry = warm
		return r
	case p.Reason != "" && p.Clamp == scaling.ClampNone && in.Warming > 0:
		return refuse(p.Reason, note.StepCovered(in.Desired, p.Step, in.Warming))
	}
	return nil
}
