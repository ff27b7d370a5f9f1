package huawei

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// schedule is when a policy or a scheduled task runs, in UTC: once, or on certain days at a time of day.
type schedule struct{ LaunchTime, RecurrenceType, RecurrenceValue, StartTime, EndTime string }

const minuteLayout = "2006-01-02T15:04Z"

func parseMinute(member, text string) (*timestamppb.Timestamp, error) {
	t, err := time.Parse(minuteLayout, text)
	if err != nil && text != "" {
		return nil, dialects.Refuse("scheduled_policy."+member, "must be a time such as 2030-01-02T15:04Z")
	}
	return dialects.Timestamp(t), nil
}

func formatMinute(t *timestamppb.Timestamp) string {
	if t == nil {
		return ""
	}
	return t.AsTime().Format(minuteLayout)
}

// apply replaces the times of a task.
func (s schedule) apply(t *pb.ScheduledTask) (err error) {
	t.TimeZone = "UTC"
	switch {
	case s.LaunchTime == "":
		return dialects.Refuse("scheduled_policy.launch_time", "is required")
	case s.RecurrenceType == "" && s != schedule{LaunchTime: s.LaunchTime}:
		return dialects.Refuse("scheduled_policy.recurrence_type", "is required with recurrence_value, start_time and end_time")
	case s.RecurrenceType == "":
		t.Recurrence, t.EndTime = nil, nil
		t.StartTime, err = parseMinute("launch_time", s.LaunchTime)
		return err
	}
	cron, err := s.cron()
	start, errStart := parseMinute("start_time", s.StartTime)
	end, errEnd := parseMinute("end_time", s.EndTime)
	t.Recurrence, t.StartTime, t.EndTime = &pb.ScheduledTask_Cron{Cron: cron}, start, end
	return cmp.Or(err, errStart, errEnd)
}

func (s schedule) cron() (string, error) {
	at, err := time.Parse("15:04", s.LaunchTime)
	if err != nil {
		return "", dialects.Refuse("scheduled_policy.launch_time", "must be a time of day such as 15:04")
	}
	ofMonth, ofWeek, ok := "*", "*", s.RecurrenceValue == ""
	switch strings.ToUpper(s.RecurrenceType) { // policies have Daily, and tasks DAILY
	case "DAILY":
	case "WEEKLY":
		ofWeek, ok = mapDays(s.RecurrenceValue, 1, 7, func(day int) int { return day - 1 })
	case "MONTHLY":
		ofMonth, ok = mapDays(s.RecurrenceValue, 1, 31, func(day int) int { return day })
	default:
		return "", dialects.Refuse("scheduled_policy.recurrence_type", "must be Daily, Weekly or Monthly")
	}
	if !ok {
		return "", dialects.Refuse("scheduled_policy.recurrence_value",
			"must be empty for Daily, days from 1 (Sunday) to 7 for Weekly, and days from 1 to 31 for Monthly, with commas between them")
	}
	return fmt.Sprintf("%d %d %s * %s", at.Minute(), at.Hour(), ofMonth, ofWeek), nil
}

// mapDays converts a list such as "1,3", and reports whether all its days are from first to last.
func mapDays(list string, first, last int, convert func(int) int) (string, bool) {
	ok := true
	days := dialects.Map(strings.Split(list, ","), func(text string) string {
		day, err := strconv.Atoi(text)
		ok = ok && err == nil && day >= first && day <= last
		return strconv.Itoa(convert(day))
	})
	return strings.Join(days, ","), ok
}

// plainCron matches the expressions that a schedule can have: minute, hour, and days of the month or of the week.
var plainCron = regexp.MustCompile(`^(\d\d?) (\d\d?) (?:\* \* \*|([\d,]+) \* \*|\* \* ([\d,]+))$`)

// scheduleOf is the reverse of apply. A recurrence that the cloud cannot express shows as its expression and time zone.
func scheduleOf(t *pb.ScheduledTask) schedule {
	if t.GetCron() == "" {
		return schedule{LaunchTime: formatMinute(t.GetStartTime())}
	}
	s := schedule{StartTime: formatMinute(t.GetStartTime()), EndTime: formatMinute(t.GetEndTime())}
	parts, zone := plainCron.FindStringSubmatch(t.GetCron()), cmp.Or(t.GetTimeZone(), "UTC")
	if parts == nil || zone != "UTC" {
		s.LaunchTime = t.GetCron() + " " + zone
		return s
	}
	s.LaunchTime, s.RecurrenceType = fmt.Sprintf("%02s:%02s", parts[2], parts[1]), "Daily"
	if parts[3] != "" {
		s.RecurrenceType, s.RecurrenceValue = "Monthly", parts[3]
	} else if parts[4] != "" {
		s.RecurrenceType = "Weekly"
		s.RecurrenceValue, _ = mapDays(parts[4], 0, 7, func(day int) int { return day%7 + 1 })
	}
	return s
}
