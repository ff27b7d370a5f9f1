package changeset

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	"github.com/asctl/as/internal/simulate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// AddToCandidate returns the first mistake in a document.
func AddToCandidate(c *simulate.Candidate, d *manifest.Document) (err error) {
	meta := autoscaling.Meta{ID: d.Name}
	switch m := d.Spec.(type) {
	case *pb.Group:
		if m.MaxSize == nil {
			return autoscaling.FieldErrorf("max_size", "is required")
		}
		if c.Group, err = convert.GroupSpec(m, d.Namespace); err != nil {
			return err
		}
		if m.DesiredCapacity == nil {
			c.Group.Desired = c.Group.Min
		}
		return autoscaling.ValidateGroup(&c.Group)
	case *pb.Rule:
		r := &autoscaling.Rule{Meta: meta}
		c.Rules = append(c.Rules, r)
		if err := convert.Rule(m, r); err != nil {
			return err
		}
		return autoscaling.ValidateRule(r)
	case *pb.AlarmTask:
		a := autoscaling.DefaultAlarmTask()
		a.Meta, c.Alarms = meta, append(c.Alarms, &a)
		if err := convert.AlarmTask(m, d.Namespace, d.Group, &a); err != nil {
			return err
		}
		if err := autoscaling.ValidateAlarm(&a); err != nil {
			return err
		}
		return checkExecuted(c, "rules", a.Rules...)
	case *pb.ScheduledTask:
		t := &autoscaling.ScheduledTask{Meta: meta}
		c.Tasks = append(c.Tasks, t)
		if err := convert.ScheduledTask(m, d.Namespace, d.Group, t); err != nil {
			return err
		}
		if err := autoscaling.ValidateSchedule(t); err != nil || t.Rule == "" {
			return err
		}
		if slices.ContainsFunc(c.Rules, func(r *autoscaling.Rule) bool { return r.ID == t.Rule && r.Step != nil }) {
			return autoscaling.FieldErrorf("rule", "%s is a step rule, which needs the value of an alarm", t.Rule)
		}
		return checkExecuted(c, "rule", t.Rule)
	}
	return nil
}

// checkExecuted checks the rules that a task names.
func checkExecuted(c *simulate.Candidate, field string, ids ...string) error {
	for _, id := range ids {
		switch n := slices.IndexFunc(c.Rules, func(r *autoscaling.Rule) bool { return r.ID == id }); {
		case n < 0:
			return autoscaling.FieldErrorf(field, "%s has no rule %s", c.Name, id)
		case c.Rules[n].IsContinuous():
			return autoscaling.FieldErrorf(field, "rule %s is continuous: it needs no task, and cannot be executed", id)
		}
	}
	return nil
}
