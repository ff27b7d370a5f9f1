package huawei

import (
	"cmp"
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// trigger is what executes the rule of a policy: the scheduled task with the rule's id, or else an alarm task of its
// group. It is read from those tasks. A rule without either has the zero trigger.
type trigger struct {
	ScalingPolicyType, AlarmId string
	ScheduledPolicy            *schedule
}

var isScheduled = dialects.Enum[bool]{"ALARM": false, "SCHEDULED": true, "RECURRENCE": true}

// triggersOf returns the triggers of a group's rules, by the rules' full names.
func triggersOf(ctx context.Context, c *call, group string) (map[string]trigger, error) {
	alarms, errAlarms := dialects.All[*pb.AlarmTask](ctx, c, group, "")
	tasks, errTasks := dialects.All[*pb.ScheduledTask](ctx, c, group, "")
	ruleOf := func(task, rule string) string {
		return dialects.FullName[*pb.Rule](dialects.GroupOf(task), dialects.LastID(rule))
	}
	triggers := map[string]trigger{}
	for _, a := range slices.Backward(alarms) {
		for _, rule := range a.GetRules() {
			triggers[ruleOf(a.GetName(), rule)] = trigger{ScalingPolicyType: "ALARM", AlarmId: c.NameOf(a)}
		}
	}
	for _, t := range tasks {
		if dialects.LastID(t.GetRule()) == dialects.LastID(t.GetName()) {
			kind := "SCHEDULED"
			if t.GetCron() != "" {
				kind = "RECURRENCE"
			}
			triggers[ruleOf(t.GetName(), t.GetRule())] = trigger{ScalingPolicyType: kind, ScheduledPolicy: new(scheduleOf(t))}
		}
	}
	return triggers, cmp.Or(errAlarms, errTasks)
}

// complete returns the trigger that a request asks for, given the one before. It is zero if the request changes nothing.
func (t trigger) complete(before trigger) (trigger, error) {
	if t.ScheduledPolicy != nil && *t.ScheduledPolicy == (schedule{}) {
		t.ScheduledPolicy = nil
	}
	if t == (trigger{}) || t == (trigger{ScalingPolicyType: before.ScalingPolicyType}) {
		return trigger{}, nil
	}
	t.ScalingPolicyType = cmp.Or(t.ScalingPolicyType, before.ScalingPolicyType, "ALARM")
	switch scheduled, err := isScheduled.Parse("scaling_policy_type", t.ScalingPolicyType); {
	case err != nil:
		return t, err
	case scheduled != (t.AlarmId == ""):
		return t, dialects.Refuse("alarm_id", "is required for the type ALARM, and is only for that type")
	case scheduled != (t.ScheduledPolicy != nil):
		return t, dialects.Refuse("scheduled_policy", "is required for the types SCHEDULED and RECURRENCE, and is only for those")
	case !scheduled:
		return t, nil
	case (t.ScalingPolicyType == "RECURRENCE") != (t.ScheduledPolicy.RecurrenceType != ""):
		return t, dialects.Refuse("scheduled_policy.recurrence_type", "is required for the type RECURRENCE, and is only for that type")
	}
	return t, t.ScheduledPolicy.apply(&pb.ScheduledTask{})
}

// attach lets the trigger execute a rule.
func (t trigger) attach(ctx context.Context, c *call, rule string) error {
	id := dialects.LastID(rule)
	if t.ScheduledPolicy == nil {
		alarm, err := dialects.Find[*pb.AlarmTask](ctx, c, dialects.GroupOf(rule), t.AlarmId)
		if err == nil && !slices.ContainsFunc(alarm.GetRules(), isRule(id)) {
			_, err = dialects.Update(ctx, c, alarm.GetName(), func(a *pb.AlarmTask) error { a.Rules = append(a.Rules, id); return nil })
		}
		return err
	}
	_, err := dialects.Put(ctx, c, dialects.GroupOf(rule), id, func(task *pb.ScheduledTask) error {
		if task.Action == nil {
			task.Action = &pb.ScheduledTask_Rule{Rule: id}
		}
		if dialects.LastID(task.GetRule()) != id {
			return dialects.Errorf(autoscaling.AlreadyExists, "the group has a scheduled task %s; the policy needs another name", id)
		}
		return t.ScheduledPolicy.apply(task)
	})
	return err
}

// detachOthers leaves a rule with this trigger alone. before is the one that it had.
func (t trigger) detachOthers(ctx context.Context, c *call, rule string, before trigger) error {
	group, id := dialects.GroupOf(rule), dialects.LastID(rule)
	alarms, err := dialects.All[*pb.AlarmTask](ctx, c, group, "")
	for _, a := range alarms {
		if err == nil && slices.ContainsFunc(a.GetRules(), isRule(id)) && c.NameOf(a) != t.AlarmId && dialects.LastID(a.GetName()) != t.AlarmId {
			_, err = dialects.Update(ctx, c, a.GetName(), func(a *pb.AlarmTask) error {
				a.Rules = slices.DeleteFunc(a.Rules, isRule(id))
				return nil
			})
		}
	}
	if err == nil && t.ScheduledPolicy == nil && before.ScheduledPolicy != nil {
		err = dialects.Delete[*pb.ScheduledTask](ctx, c, dialects.FullName[*pb.ScheduledTask](group, id))
	}
	return err
}

func isRule(id string) func(string) bool {
	return func(rule string) bool { return dialects.LastID(rule) == id }
}
