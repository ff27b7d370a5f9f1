package control

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/fsm"
)

// ExecuteRuleRequest asks to execute a rule. The rule is named by ARI or, if that is
// empty, by Name.
type ExecuteRuleRequest struct {
	Caller
	ARI  string
	Name ChildName
	// Trigger is CUSTOM for callers, and by default. The service itself uses ALARM and
	// SCHEDULED, with Source.
	Trigger autoscaling.TriggerKind
	Source  string // ARI of the task or alarm that executes the rule
	// Why is what made the source execute the rule. It becomes part of the cause.
	Why           note.Note
	HonorCooldown bool
	// MetricValue and BreachThreshold are part of the cause, and choose the step of a step rule.
	MetricValue     *float64
	BreachThreshold *float64

	comparison autoscaling.Comparison // of the alarm
}

// ExecuteRule executes a rule for every trigger: scheduled tasks, alarms and callers.
// It returns the activity that it opened, or one that records the refusal.
func (o Operations) ExecuteRule(tx *fsm.Tx, req ExecuteRuleRequest) (*autoscaling.Activity, error) {
	name, err := ruleName(tx.Reader, req)
	if err != nil {
		return nil, err
	}
	g, rule, err := FindRule(tx.Reader, name)
	if err != nil {
		return nil, err
	}
	a := requestOfRule(tx.Reader, g, rule, req)
	if rule.IsContinuous() {
		return recordRefusal(tx, g, &a, refuse(autoscaling.WrongState, note.NotTriggered(rule.ID, g.ID))), nil
	}
	if rule.Disabled {
		// The rule is not evaluated for the group: the refusal has the direction that the
		// rule's settings have by themselves.
		a.kind = scaling.Propose(rule, scaling.Input{Value: req.MetricValue, Threshold: req.BreachThreshold}).Kind
		return recordRefusal(tx, g, &a, refuse(autoscaling.WrongState, note.RuleDisabled(rule.ID, g.ID))), nil
	}
	if rule.Step != nil {
		return o.executeStep(tx, g, rule, req, &a)
	}
	in := scaling.InputOf(g)
	in.Value, in.Threshold = req.MetricValue, req.BreachThreshold
	return o.applyProposal(tx, g, scaling.Propose(rule, in), &a), nil
}

// requestOfRule returns the request that the rule stands for. A cooldown refuses it if
// an alarm executes the rule or the caller honours cooldowns.
func requestOfRule(r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule, req ExecuteRuleRequest) capacityRequest {
	if req.Trigger == "" {
		req.Trigger = autoscaling.TriggerCustom
	}
	return capacityRequest{
		trigger: autoscaling.Trigger{
			Kind: req.Trigger, Source: req.Source, Rule: autoscaling.RuleARI(r.ClusterName(), g.Namespace, g.ID, rule.ID),
			Principal: req.Principal, RequestID: req.RequestID,
		},
		kind:            autoscaling.ScaleOut, // of a refusal that comes before the rule is evaluated
		subject:         rule.ID,
		action:          note.RuleExecuted(describeTrigger(req), rule.ID),
		reason:          reasonOf(req),
		allowInCooldown: req.Trigger != autoscaling.TriggerAlarm && !req.HonorCooldown,
	}
}

// describeTrigger returns what executes the rule in words, such as "alarm task
// cpu-high".
func describeTrigger(req ExecuteRuleRequest) note.Note {
	source := req.Source
	if ari, err := autoscaling.ParseARI(req.Source); err == nil {
		source = ari.Path[strings.LastIndexByte(ari.Path, '/')+1:]
	}
	switch req.Trigger {
	case autoscaling.TriggerAlarm:
		return note.AlarmTask(source)
	case autoscaling.TriggerScheduled:
		return note.ScheduledTask(source)
	}
	return note.Text(req.Caller.name())
}

// reasonOf returns what led to the execution: what the alarm found, or the metric that
// the caller names.
func reasonOf(req ExecuteRuleRequest) note.Note {
	switch {
	case req.Why != "" || req.MetricValue == nil || req.Trigger == autoscaling.TriggerAlarm:
		return req.Why
	case req.BreachThreshold == nil:
		return note.MetricIs(*req.MetricValue)
	}
	return note.MetricBreaches(*req.MetricValue, *req.BreachThreshold)
}

// ruleName returns the name of the rule. An ARI must be that of a rule of this cluster.
func ruleName(r fsm.Reader, req ExecuteRuleRequest) (ChildName, error) {
	if req.ARI == "" {
		return req.Name, nil
	}
	ari, err := autoscaling.ParseARI(req.ARI)
	if err != nil {
		return ChildName{}, autoscaling.FieldErrorf("ari", "%v", err)
	}
	group, rule, ok := strings.Cut(ari.Path, "/")
	if ari.Kind != autoscaling.KindRule || !ok || strings.Contains(rule, "/") {
		return ChildName{}, autoscaling.FieldErrorf("ari",
			"%q is not the ARI of a rule (ari:as:CLUSTER:NAMESPACE:rule/GROUP/RULE)", req.ARI)
	}
	if ari.Cluster != r.ClusterName() {
		return ChildName{}, notFound(req.ARI)
	}
	return ChildName{Namespace: ari.Namespace, Group: group, ID: rule}, nil
}
