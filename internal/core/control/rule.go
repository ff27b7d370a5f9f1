package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

var rules = &childKind[autoscaling.Rule]{
	plural: "rules", idField: "rule_id", most: MaxChildren, quota: autoscaling.QuotaRules, localNames: true,
	created: autoscaling.EventRuleCreated, updated: autoscaling.EventRuleUpdated, deleted: autoscaling.EventRuleDeleted,
	identity: func(r *autoscaling.Rule) (*autoscaling.Meta, *autoscaling.UID) { return &r.Meta, &r.Group },
	resource: autoscaling.RuleResource,
	get:      fsm.Reader.Rule, all: fsm.Reader.Rules, put: (*fsm.Tx).PutRule, remove: (*fsm.Tx).DeleteRule,
}

// FindRule looks a rule up by id or uid, with its group.
func FindRule(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.Rule, error) {
	return rules.find(r, name)
}

// CreateRule creates a rule.
func (o Operations) CreateRule(tx *fsm.Tx, req CreateChildRequest[autoscaling.Rule]) (*autoscaling.Rule, error) {
	settleLoadPace(&req.Record, nil)
	r, err := rules.create(tx, req, o.checkRule)
	if err != nil {
		return nil, err
	}
	updateNoScaleIn(tx, r.Group)
	return r, nil
}

// UpdateRule changes a rule.
func (o Operations) UpdateRule(tx *fsm.Tx, req UpdateChildRequest[autoscaling.Rule]) (*autoscaling.Rule, error) {
	var before *autoscaling.Rule
	r, err := rules.update(o, tx, req, func(tx *fsm.Tx, g *autoscaling.Group, r, was *autoscaling.Rule) error {
		before = was
		settleLoadPace(r, was.Load)
		return o.checkRule(tx, g, r, was)
	})
	if err != nil {
		return nil, err
	}
	o.releaseLastWindow(tx, before)
	updateNoScaleIn(tx, r.Group)
	return r, nil
}

// settleLoadPace decides which of the values that a load rule leaves to AS are automatic. stored may be nil.
func settleLoadPace(rule *autoscaling.Rule, stored *autoscaling.LoadRule) {
	if rule.Load != nil && stored != nil {
		rule.Load = rule.Load.KeepingPaceOf(stored)
	}
}

// ResetRule makes a tracking rule forget what it has learned.
func (o Operations) ResetRule(tx *fsm.Tx, req ChildRequest) (*autoscaling.Rule, error) {
	g, was, err := FindRule(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	if was.TargetTracking == nil {
		return nil, autoscaling.Errorf(autoscaling.WrongState,
			"rule %s of group %s has nothing to reset: only target tracking rules learn", was.ID, g.ID)
	}
	next := *was
	next.Resets++
	return o.UpdateRule(tx, UpdateChildRequest[autoscaling.Rule]{Name: req.Name, Etag: req.Etag, Record: next})
}

// DeleteRule deletes a rule. It is refused with IN_USE while a task names the rule.
func (o Operations) DeleteRule(tx *fsm.Tx, req ChildRequest) error {
	var was *autoscaling.Rule
	err := rules.delete(tx, req, func(g *autoscaling.Group, r *autoscaling.Rule) error {
		was = r
		if user := taskExecuting(tx, g.UID, r.ID); user != "" {
			err := autoscaling.Errorf(autoscaling.InUse, "%s executes rule %s", user, r.ID)
			err.Resource = autoscaling.RuleResource(g.Namespace, g.ID, r.ID)
			return err
		}
		return nil
	})
	if err == nil {
		o.releaseLastWindow(tx, was)
		updateNoScaleIn(tx, was.Group)
	}
	return err
}

// taskExecuting describes a task that executes the rule; "" if there is none.
func taskExecuting(tx *fsm.Tx, group autoscaling.UID, rule string) string {
	for a := range tx.AlarmTasks(group) {
		if slices.Contains(a.Rules, rule) {
			return "alarm task " + a.ID
		}
	}
	return scheduleExecuting(tx, group, rule)
}

// scheduleExecuting describes a scheduled task that executes the rule; "" if there is none.
func scheduleExecuting(tx *fsm.Tx, group autoscaling.UID, rule string) string {
	for t := range tx.ScheduledTasks(group) {
		if t.Rule == rule {
			return "scheduled task " + t.ID
		}
	}
	return ""
}

// updateNoScaleIn sets the condition NO_SCALE_IN while the group's enabled rules can
// only make it larger.
func updateNoScaleIn(tx *fsm.Tx, group autoscaling.UID) {
	enabled, canShrink := false, false
	for r := range tx.Rules(group) {
		if r.Disabled || r.Observes || r.Window != nil { // a window leaves the size to the others, or else to min_size
			continue
		}
		enabled, canShrink = true, canShrink || scaling.FollowsLoadDown(r) || scaling.CanScaleIn(r)
	}
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if enabled && !canShrink {
			return lifecycle.RaiseCondition(tx, g, autoscaling.ConditionNoScaleIn, "RULES_ONLY_ADD", note.OnlyGrows())
		}
		return lifecycle.ClearCondition(tx, g, autoscaling.ConditionNoScaleIn)
	})
}
