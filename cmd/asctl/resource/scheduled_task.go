package resource

import (
	"errors"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ScheduledTasks execute a rule or set a group's sizes at given times.
var ScheduledTasks = &Kind{
	Noun:       "scheduled-task",
	Manifest:   "ScheduledTask",
	Collection: "scheduledTasks",
	Parent:     Groups,
	Message:    &pb.ScheduledTask{},
	Short:      "Tasks that execute a rule, run a job or set a group's sizes at given times",
	Example:    Example{Name: "web/night", Create: "--cron '0 20 * * *' --time-zone Europe/Berlin --min 1 --max 2", Update: "--max 3"},
	Fields: []Field{
		{Flag: "cron", Path: "cron", Usage: "cron `expression`: minute, hour, day of month, month, day of week"},
		{Flag: "time-zone", Path: "time_zone", Usage: "IANA `name` of the time zone of --cron (default UTC)"},
		{Flag: "start-time", Path: "start_time",
			Usage: "time of the only run or, with --cron, time before which no run starts"},
		{Flag: "run-at-start", Path: "run_at_start", Usage: "with --cron, also run at --start-time"},
		{Flag: "end-time", Path: "end_time", Usage: "time after which no run starts; only with --cron"},
		{Flag: "launch-window", Path: "launch_window", Usage: "how late a run may start (default 10m)"},
		{Flag: "rule", Path: "rule", Usage: "`rule` of the group to execute"},
		{Flag: "min", Path: "capacity.min_size", Usage: "min size to set"},
		{Flag: "desired", Path: "capacity.desired_capacity", Usage: "desired capacity to set"},
		{Flag: "max", Path: "capacity.max_size", Usage: "max size to set"},
		{Flag: "job", Path: "job.command", Verbatim: true, Words: true, Usage: "`command` to run as a job"},
		{Flag: "job-timeout", Path: "job.timeout", Usage: "time that the job may take (default 1h)"},
		{Flag: "in-instance", Path: "job.in_instance", Usage: "run the job in the newest instance in service"},
		{Flag: "enabled", Path: "enabled", Usage: "whether the task runs (default true)"},
		labelsField,
	},
	Check: func(m proto.Message) error {
		if m.(*pb.ScheduledTask).Action == nil {
			return errors.New("say what to do: --rule, --job, or one or more of --min, --desired and --max")
		}
		return nil
	},
	Columns: append([]output.Column{
		output.Col("NAME", func(t *pb.ScheduledTask) string { return ShortName(t.Name) }),
		output.Col("SCHEDULE", schedule),
		output.Col("ACTION", scheduledAction),
		output.Col("NEXT-RUN", nextRun),
		output.Col("LAST-RUN", func(t *pb.ScheduledTask) string {
			if t.LastRun == nil {
				return ""
			}
			return t.LastRun.Outcome.String()
		}),
	}, output.InWide(
		output.ColAt("AGE", func(t *pb.ScheduledTask, now time.Time) string { return output.Age(t.CreateTime, now) }),
		output.Col("START", func(t *pb.ScheduledTask) string { return output.Time(t.StartTime) }),
		output.Col("TIME-ZONE", func(t *pb.ScheduledTask) string { return t.TimeZone }),
		output.Col("WINDOW", func(t *pb.ScheduledTask) string { return output.Span(t.LaunchWindow) }),
		output.Col("LAST-TIME", func(t *pb.ScheduledTask) string { return output.Time(t.GetLastRun().GetTime()) }),
		output.Col("LAST-ACTIVITY", func(t *pb.ScheduledTask) string { return ShortName(t.GetLastRun().GetActivity()) }),
		output.Col("LAST-REASON", func(t *pb.ScheduledTask) string { return t.GetLastRun().GetReason() }),
	)...),
}

// nextRun returns the time of the next run in the task's time zone, as its schedule is written, or in UTC if this computer
// does not know the zone.
func nextRun(t *pb.ScheduledTask) string {
	switch {
	case t.Enabled != nil && !*t.Enabled:
		return "disabled"
	case t.NextRunTime == nil:
		return ""
	}
	zone, err := time.LoadLocation(t.TimeZone)
	if err != nil {
		zone = time.UTC
	}
	return t.NextRunTime.AsTime().In(zone).Format("2006-01-02T15:04Z07:00")
}

func schedule(t *pb.ScheduledTask) string {
	if t.GetCron() != "" {
		return t.GetCron()
	}
	return "once"
}

// scheduledAction returns the rule or the sizes that the task sets: rule add-two, min=1 max=2.
func scheduledAction(t *pb.ScheduledTask) string {
	if t.GetRule() != "" {
		return "rule " + output.Last(t.GetRule())
	}
	if t.GetJob().GetInInstance() {
		return "job in instance " + commandCell(t.GetJob().Command)
	}
	if t.GetJob() != nil {
		return "job " + commandCell(t.GetJob().Command)
	}
	c := t.GetCapacity()
	if c == nil {
		return ""
	}
	var words []string
	for _, size := range []struct {
		name  string
		value *int32
	}{{"min", c.MinSize}, {"desired", c.DesiredCapacity}, {"max", c.MaxSize}} {
		if size.value != nil {
			words = append(words, size.name+"="+count(size.value))
		}
	}
	return strings.Join(words, " ")
}
