package ess

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func taskOperations() table {
	return table{
		"CreateScheduledTask":    dialects.Op(createTask),
		"ModifyScheduledTask":    dialects.Op(modifyTask),
		"DeleteScheduledTask":    dialects.Op(deleteTask),
		"DescribeScheduledTasks": dialects.Op(describeTasks),
	}
}

type taskRef struct {
	ScheduledTaskId string `as:"required"`
}

type recurrence struct {
	RecurrenceType, RecurrenceValue string `as:"spelling"`
}

var (
	weekdays    = regexp.MustCompile(`^[0-6](,[0-6])*$`)
	daysOfMonth = regexp.MustCompile(`^\d\d?-\d\d?$`)
)

// cron returns the recurrence as a cron expression in UTC. All types but Cron take the time of day from start.
func (r recurrence) cron(start time.Time) (string, error) {
	at, value := fmt.Sprintf("%d %d ", start.Minute(), start.Hour()), r.RecurrenceValue
	switch t := r.RecurrenceType; {
	case t == "Cron" && value != "":
		return strings.ReplaceAll(value, "?", "*"), nil
	case t != "Cron" && t != "Daily" && t != "Weekly" && t != "Monthly":
		return "", dialects.Refuse("RecurrenceType", "must be Daily, Weekly, Monthly or Cron")
	case t != "Cron" && start.IsZero():
		return "", dialects.Refuse("LaunchTime", "is required")
	case t == "Daily" && value == "1":
		return at + "* * *", nil
	case t == "Weekly" && weekdays.MatchString(value):
		return at + "* * " + value, nil
	case t == "Monthly" && daysOfMonth.MatchString(value):
		return at + value + " * *", nil
	}
	return "", dialects.Refuse("RecurrenceValue", "must be 1 for Daily (every N days is not supported), days such as 0,6 for Weekly, "+
		"a range such as 1-15 for Monthly, or an expression for Cron")
}

// recurrenceOf returns the recurrence that was sent while it stands for the task's, and otherwise the cron expression.
func recurrenceOf(c *call, t *pb.ScheduledTask) (r recurrence) {
	c.Recall(t, &r)
	switch cron, _ := r.cron(dialects.Time(t.StartTime)); {
	case t.GetCron() == "":
		return recurrence{}
	case !dialects.Passes("UTC", t.TimeZone):
		return recurrence{"Cron", "TZ=" + t.TimeZone + " " + t.GetCron()}
	case cron != t.GetCron():
		return recurrence{"Cron", t.GetCron()}
	}
	return r
}

type taskMembers struct {
	recurrence
	ScheduledTaskName, ScheduledAction, ScalingGroupId        string
	LaunchTime, RecurrenceEndTime                             time.Time
	MinValue, MaxValue, DesiredCapacity, LaunchExpirationTime *int32
	TaskEnabled                                               *bool
	Description                                               *string `as:"kept"`
}

// apply sets the members of a task in the group with a full name.
func (in taskMembers) apply(c *call, group string, t *pb.ScheduledTask) error {
	was := recurrenceOf(c, t)
	t.StartTime = cmp.Or(dialects.Timestamp(in.LaunchTime), t.StartTime)
	t.EndTime = cmp.Or(dialects.Timestamp(in.RecurrenceEndTime), t.EndTime)
	t.LaunchWindow, t.Enabled = cmp.Or(dialects.Duration(in.LaunchExpirationTime), t.LaunchWindow), cmp.Or(in.TaskEnabled, t.Enabled)
	if in.recurrence != (recurrence{}) || !in.LaunchTime.IsZero() && !dialects.Passes("Cron", was.RecurrenceType) {
		in.recurrence = recurrence{cmp.Or(in.RecurrenceType, was.RecurrenceType), cmp.Or(in.RecurrenceValue, was.RecurrenceValue)}
		cron, err := in.cron(dialects.Time(t.StartTime))
		if err != nil {
			return err
		}
		t.Recurrence, t.TimeZone = &pb.ScheduledTask_Cron{Cron: cron}, "UTC"
	}
	c.Remember(t, in)
	switch sizes := cmp.Or(in.MinValue, in.MaxValue, in.DesiredCapacity) != nil; {
	case !dialects.Passes(idOf(group), in.ScalingGroupId):
		return dialects.Refuse("ScalingGroupId", "must be %s, the group of the task", idOf(group))
	case sizes && in.ScheduledAction != "":
		return dialects.Refuse("ScheduledAction", "excludes MinValue, MaxValue and DesiredCapacity")
	case sizes:
		was := cmp.Or(t.GetCapacity(), &pb.ScheduledTask_Capacity{})
		t.Action = &pb.ScheduledTask_Capacity_{Capacity: &pb.ScheduledTask_Capacity{
			MinSize: cmp.Or(in.MinValue, was.MinSize), MaxSize: cmp.Or(in.MaxValue, was.MaxSize),
			DesiredCapacity: cmp.Or(in.DesiredCapacity, was.DesiredCapacity),
		}}
	case in.ScheduledAction != "":
		rule, err := ruleInGroup(c, "ScheduledAction", in.ScheduledAction, group)
		t.Action = &pb.ScheduledTask_Rule{Rule: rule}
		return err
	case t.Action == nil:
		return dialects.Refuse("ScheduledAction, MinValue, MaxValue or DesiredCapacity", "is required")
	}
	return nil
}

func createTask(ctx context.Context, c *call, in taskMembers) (out taskRef, err error) {
	group, t := groups.name(c, in.ScalingGroupId), &pb.ScheduledTask{}
	if in.ScalingGroupId == "" {
		if in.ScheduledAction == "" {
			return out, dialects.Refuse("ScheduledAction or ScalingGroupId", "is required")
		}
		group, err = ruleOfARI(c, "ScheduledAction", in.ScheduledAction)
		group = dialects.GroupOf(group)
	}
	if err = cmp.Or(err, in.apply(c, group, t)); err == nil {
		out.ScheduledTaskId, err = createAs(ctx, c, tasks, group, in.ScheduledTaskName, t)
	}
	return out, err
}

func modifyTask(ctx context.Context, c *call, in struct {
	taskRef
	taskMembers
},
) (none, error) {
	change := func(t *pb.ScheduledTask) error { return in.apply(c, dialects.GroupOf(t.Name), t) }
	return modify(ctx, c, tasks, in.ScheduledTaskId, in.ScheduledTaskName, change)
}

func deleteTask(ctx context.Context, c *call, in taskRef) (none, error) {
	if t, err := dialects.Get[*pb.ScheduledTask](ctx, c, tasks.name(c, in.ScheduledTaskId)); t.GetJob() != nil {
		return none{}, err
	}
	return none{}, dialects.Delete[*pb.ScheduledTask](ctx, c, tasks.name(c, in.ScheduledTaskId))
}

type task struct {
	taskRef
	taskMembers
}

type taskList struct {
	paged
	ScheduledTasks []task `item:"ScheduledTask"`
}

func describeTasks(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupId, TaskName, RecurrenceType, RecurrenceValue string
	TaskEnabled                                               *bool
	ScheduledTaskIds                                          []string `in:"ScheduledTaskId"`
	ScheduledTaskNames                                        []string `in:"ScheduledTaskName"`
	ScheduledActions                                          []string `in:"ScheduledAction"`
},
) (taskList, error) {
	wanted := ruleNames(c, in.ScheduledActions)
	rows, page, err := describe(ctx, c, tasks, in.paging, in.ScheduledTaskIds, dialects.Query[*pb.ScheduledTask]{
		Parent: within(c, in.ScalingGroupId), Keep: func(native *pb.ScheduledTask) bool {
			t := taskOf(c, native)
			return dialects.Passes(t.ScheduledTaskName, in.ScheduledTaskNames...) && strings.Contains(t.ScheduledTaskName, in.TaskName) &&
				dialects.Passes(t.RecurrenceType, in.RecurrenceType) && dialects.Passes(t.RecurrenceValue, in.RecurrenceValue) &&
				native.GetJob() == nil &&
				dialects.Passes(ruleBeside(native.Name, native.GetRule()), wanted...) && (in.TaskEnabled == nil || *in.TaskEnabled == *t.TaskEnabled)
		},
	})
	return taskList{page, dialects.Map(rows, func(t *pb.ScheduledTask) task { return taskOf(c, t) })}, err
}

func taskOf(c *call, t *pb.ScheduledTask) task {
	out := task{taskRef{idOf(t.Name)}, taskMembers{
		ScheduledTaskName: c.NameOf(t), ScalingGroupId: groupID(t.Name), TaskEnabled: cmp.Or(t.Enabled, new(true)),
		LaunchTime: dialects.Time(t.StartTime), RecurrenceEndTime: dialects.Time(t.EndTime),
		LaunchExpirationTime: dialects.Seconds(t.LaunchWindow),
	}}
	c.Recall(t, &out)
	out.recurrence = recurrenceOf(c, t)
	if sizes := t.GetCapacity(); sizes != nil {
		out.MinValue, out.MaxValue, out.DesiredCapacity = sizes.MinSize, sizes.MaxSize, sizes.DesiredCapacity
	} else {
		out.ScheduledAction = ari(c, ruleBeside(t.Name, t.GetRule()))
	}
	return out
}
