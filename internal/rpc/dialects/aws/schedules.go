package aws

import (
	"cmp"
	"context"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type scheduleReference struct {
	groupRequest
	ScheduledActionName string `as:"required"`
}

type scheduleSettings struct {
	StartTime                         time.Time `in:"Time"`
	EndTime                           time.Time `as:"spelling"`
	Recurrence                        string
	TimeZone                          string `as:"spelling"`
	MinSize, MaxSize, DesiredCapacity *int32
}

func putSchedule(ctx context.Context, c *call, in struct {
	scheduleReference
	scheduleSettings
}) (none, error) {
	return groupCall(ctx, c, in.groupRequest, func(group string) (*pb.ScheduledTask, error) {
		return dialects.Put(ctx, c, group, in.ScheduledActionName, func(t *pb.ScheduledTask) error {
			c.Forget(t)
			c.Remember(t, in.scheduleSettings)
			t.StartTime, t.EndTime, t.Recurrence, t.TimeZone = dialects.Timestamp(in.StartTime), nil, nil, cmp.Or(in.TimeZone, "UTC")
			t.Action = &pb.ScheduledTask_Capacity_{
				Capacity: &pb.ScheduledTask_Capacity{MinSize: in.MinSize, MaxSize: in.MaxSize, DesiredCapacity: in.DesiredCapacity},
			}
			t.RunAtStart = in.Recurrence != "" && !in.StartTime.IsZero()
			switch {
			case in.Recurrence != "":
				t.Recurrence, t.EndTime = &pb.ScheduledTask_Cron{Cron: in.Recurrence}, dialects.Timestamp(in.EndTime)
			case in.EndTime.IsZero():
			case in.EndTime.Before(in.StartTime):
				return dialects.Refuse("EndTime", "must not be before StartTime")
			default: // a single run has no end
				c.Keep(t, "EndTime", in.EndTime.Format(time.RFC3339))
			}
			return nil
		})
	})
}

type scheduleDescription struct {
	scheduleReference
	ScheduledActionARN string
	Time               time.Time // of the next run
	scheduleSettings
}

func scheduleSettingsOf(c *call, t *pb.ScheduledTask) (s scheduleSettings) {
	c.Recall(t, &s)
	s.StartTime, s.Recurrence = dialects.Time(t.GetStartTime()), t.GetCron()
	if s.Recurrence != "" {
		s.EndTime = dialects.Time(t.GetEndTime())
	}
	if zone := cmp.Or(t.GetTimeZone(), "UTC"); zone != cmp.Or(s.TimeZone, "UTC") {
		s.TimeZone = zone
	}
	if sizes := t.GetCapacity(); sizes != nil {
		s.MinSize, s.MaxSize, s.DesiredCapacity = sizes.MinSize, sizes.MaxSize, sizes.DesiredCapacity
	}
	return s
}

func describeSchedules(ctx context.Context, c *call, in struct {
	AutoScalingGroupName string
	ScheduledActionNames []string
	StartTime, EndTime   time.Time
	groupPaging
}) (out struct {
	ScheduledUpdateGroupActions []scheduleDescription
	NextToken                   string
}, _ error) {
	page, _, err := policyList(ctx, c, in.AutoScalingGroupName, in.groupPaging, func(t *pb.ScheduledTask) bool {
		if len(in.ScheduledActionNames) > 0 { // as in AWS, names win over times
			return t.GetJob() == nil && selects(in.ScheduledActionNames, c.NameOf(t))
		}
		due := dialects.Time(cmp.Or(t.GetNextRunTime(), t.GetStartTime()))
		beforeEnd := in.EndTime.IsZero() || !due.After(in.EndTime)
		return t.GetJob() == nil && !due.Before(in.StartTime) && beforeEnd
	})
	views := groupViews{}
	for _, t := range page.Rows {
		g, err := views.of(ctx, c, t.GetName())
		if err != nil {
			return out, err
		}
		out.ScheduledUpdateGroupActions = append(out.ScheduledUpdateGroupActions, scheduleDescription{
			scheduleReference{groupRequest{g.name}, c.NameOf(t)},
			arn(c, "autoscaling", "scheduledUpdateGroupAction:"+t.GetUid()+":autoScalingGroupName/"+g.name+":scheduledActionName/"+c.NameOf(t)),
			dialects.Time(t.GetNextRunTime()), scheduleSettingsOf(c, t),
		})
	}
	out.NextToken = page.Next
	return out, err
}

func deleteSchedule(ctx context.Context, c *call, in scheduleReference) (none, error) {
	return deleteChild[*pb.ScheduledTask](ctx, c, in.groupRequest, in.ScheduledActionName)
}
