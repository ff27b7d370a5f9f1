package control_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// An alarm executes its rules when it enters ALARM and once per period. Data that is
// missing in between, as after a change of leader, makes no difference.
func TestAlarmRequestsOncePerPeriod(t *testing.T) {
	for name, c := range map[string]struct {
		deeds   string
		desired int32
	}{
		"missing data within the period":           {"report web/high 90; drive; advance 20s; report web/high nothing; advance 20s; report web/high 90", 4},
		"missing data again and again":             {"report web/high 90; drive; report web/high nothing; report web/high 90; report web/high nothing; advance 30s; report web/high 90", 4},
		"missing data at the period's end":         {"report web/high 90; drive; advance 30s; report web/high nothing; advance 31s; report web/high 90", 5},
		"missing data, then the end of the breach": {"report web/high 90; drive; report web/high nothing; report web/high 60; report web/high 90", 5},
		"the breach ends and begins anew":          {"report web/high 90; drive; report web/high 60; report web/high 90", 5},
		"resumed while data is missing":            {"report web/high 90; drive; report web/high nothing; pause web; resume web; report web/high 90", 5},
		"held":                                     {"report web/high 90; drive; report web/high nothing; report web/high 90; advance 61s; report web/high 90 hold", 5},
	} {
		t.Run(name, func(t *testing.T) {
			s := maintainedGroup(t)
			s.ExecAll(c.deeds)
			if is := s.Group("web").Desired; is != c.desired {
				t.Errorf("desired is %d, want %d", is, c.desired)
			}
		})
	}
}

// An alarm without data shows why, and the reason follows the cause without a change of
// state. Datapoints that come and go are not written.
func TestAnAlarmWithoutDataShowsWhy(t *testing.T) {
	s := story.Run("configuration web", "group web min=0 max=9 desired=0 configuration=web cooldown=60s",
		"rule web/add CHANGE_IN_CAPACITY 1", "alarm web/cpu source=provider rules=add", "alarm web/queue source=push rules=add")
	look := func(id, want string) {
		t.Helper()
		g := s.Group("web")
		alarm := s.View().AlarmTask(g.UID, id)
		e := scaling.EvaluateAlarm(alarm, make([]autoscaling.Datapoint, alarm.EvaluationPeriods))
		if !e.Blind {
			t.Errorf("%+v", e)
		}
		e.Reason = control.WhyBlind(s.View().Reader, g, alarm, s.Now)
		r := control.AlarmReport{Group: g.UID, ID: id, Evaluation: e}
		s.MustDo(func(tx *fsm.Tx) error { return s.Ops.ReportAlarm(tx, r) })
		if is := s.View().AlarmTask(g.UID, id); is.StateReason.String() != want || is.State != autoscaling.AlarmInsufficientData {
			t.Errorf("%s: %q, want %q", is.State, is.StateReason, want)
		}
		if control.AlarmReportDue(s.View().Reader, r, s.Now) {
			t.Error("the same reason is written again")
		}
	}
	look("queue", `no data: source "push" has no samples of cpu_utilization in the last 1m0s`)
	look("cpu", "no data: no instance is in service")
	s.Exec("set-desired web 2")
	s.Drive()
	look("cpu", "no data: all instances in service (2) are warming up, the first until 2027-01-15T08:01:00Z")
	s.Advance(time.Minute)
	look("cpu", `no data: source "provider" has no samples of cpu_utilization in the last 1m0s`)
}

// The API warns of what ValidateCondition finds.
func TestAlarmsThatCouldNeverFireAreAcceptedAndReported(t *testing.T) {
	s := story.Run("configuration web", "group web min=0 max=9 configuration=web", "rule web/add CHANGE_IN_CAPACITY 1")
	for _, c := range []struct {
		metric  autoscaling.Metric
		period  time.Duration
		periods int32
		field   string
	}{
		{autoscaling.Metric{Source: "push", Name: "load"}, 15 * time.Second, 60, ""},
		{autoscaling.Metric{Source: "push", Name: "load"}, 24 * time.Hour, 1, ""},
		{autoscaling.Metric{Source: "push", Name: "load"}, 5 * time.Minute, 100, ""},
		{autoscaling.Metric{Source: "push", Name: "load"}, 30 * time.Second, 40, "period"},
		{autoscaling.Metric{Source: "push", Name: "load"}, 90 * time.Second, 20, "period"},
		{autoscaling.Metric{Source: "push", Name: "load"}, 2900 * time.Millisecond, 1, "period"},
		{autoscaling.Metric{Source: "push", Name: "load"}, 24 * time.Hour, 2, "evaluation_periods"},
		{autoscaling.Metric{Source: "push", Name: "load"}, time.Hour, 100, "evaluation_periods"},
		{autoscaling.Metric{Source: "provider", Name: "memory_utilization"}, time.Minute, 1, ""},
		{autoscaling.Metric{Source: "provider", Name: "cpu_utilisation"}, time.Minute, 1, "metric.name"},
	} {
		alarm := autoscaling.DefaultAlarmTask()
		alarm.Metric, alarm.Period, alarm.EvaluationPeriods = c.metric, c.period, c.periods
		alarm.Metric.Statistic, alarm.Comparison, alarm.Rules = autoscaling.StatisticAverage, autoscaling.GreaterThan, []string{"add"}
		err := s.Do(func(tx *fsm.Tx) error {
			_, err := s.Ops.CreateAlarmTask(tx, control.CreateChildRequest[autoscaling.AlarmTask]{
				Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: "a"}, Record: alarm,
			})
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		s.Exec("delete-alarm web/a")
		field := ""
		if err = autoscaling.ValidateCondition(&alarm); err != nil {
			field = err.(*autoscaling.Error).Field
		}
		if field != c.field {
			t.Errorf("%s, %d times %s: %v, want a report of %q", c.metric.Name, c.periods, c.period, err, c.field)
		}
	}
	s.Exec("alarm web/old rules=add")
	s.Write(func(tx *fsm.Tx) {
		old := *tx.AlarmTask(s.Group("web").UID, "old")
		old.Period, old.EvaluationPeriods, old.DatapointsToAlarm = time.Hour, 100, 100
		tx.PutAlarmTask(&old)
	})
	if is := s.Result("disable web/old"); is != "" {
		t.Error(is)
	}
}

// Of several alarms, the one that wants the largest capacity decides.
func TestAnAlarmWaitsWhileAnotherOneKeepsTheGroupLarge(t *testing.T) {
	s := story.After("configuration web; group web max=8 desired=5 configuration=web cooldown=0s; drive; rule web/add CHANGE_IN_CAPACITY 2; " +
		"rule web/sub CHANGE_IN_CAPACITY -1; alarm web/hot above=70 rules=add; alarm web/quiet below=30 rules=sub")
	for _, c := range []struct {
		script  string
		desired int32
	}{
		{"report web/hot 90; drive; report web/quiet 10", 7},
		{"advance 61s; report web/quiet 10; report web/hot 90", 8},
		{"advance 61s; report web/quiet 10; report web/hot 90", 8}, // the group cannot grow, and does not shrink
		{"report web/hot 50; report web/quiet 10", 7},
	} {
		s.ExecAll(c.script + "; drive")
		if is := s.Group("web").Desired; is != c.desired {
			t.Fatalf("%s: desired is %d, want %d", c.script, is, c.desired)
		}
	}
}
