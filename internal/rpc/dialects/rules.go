package dialects

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// DeleteRule takes a rule out of its alarm tasks and deletes it. While a scheduled task executes the rule, it changes nothing.
func DeleteRule(ctx context.Context, c *Call, name string) error {
	refusal := Delete[*pb.Rule](ctx, c, name)
	if !Is(refusal, autoscaling.InUse) {
		return refusal
	}
	isRule := func(rule string) bool { return LastID(rule) == LastID(name) }
	tasks, err := All[*pb.ScheduledTask](ctx, c, GroupOf(name), "")
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(tasks, func(t *pb.ScheduledTask) bool { return isRule(t.GetRule()) }); i >= 0 {
		message := "scheduled task " + c.NameOf(tasks[i]) + " executes rule " + LastID(name)
		return &Error{Reason: autoscaling.InUse, Resource: name, Message: message}
	}
	alarms, err := All[*pb.AlarmTask](ctx, c, GroupOf(name), "")
	if err != nil {
		return err
	}
	for _, a := range alarms {
		if !slices.ContainsFunc(a.GetRules(), isRule) {
			continue
		}
		_, err := Update(ctx, c, a.GetName(), func(a *pb.AlarmTask) error {
			a.Rules = slices.DeleteFunc(a.Rules, isRule)
			return nil
		})
		if err := Unless(err, autoscaling.NotFound); err != nil {
			return err
		}
	}
	return Delete[*pb.Rule](ctx, c, name)
}
