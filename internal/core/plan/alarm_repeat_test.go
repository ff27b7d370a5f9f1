package plan_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	commands "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
)

// executionsOf runs an alarm on the maximum for four periods, and returns how often it has executed its rule.
func executionsOf(t *testing.T, period time.Duration, sampleAt func(second int) float64) int32 {
	t.Helper()
	s := commands.Run("configuration web", "group web min=0 max=9 desired=0 configuration=web cooldown=0s",
		"rule web/add CHANGE_IN_CAPACITY 1", "alarm web/hot source=push rules=add")
	uid := s.Group("web").UID
	alarm := *s.View().AlarmTask(uid, "hot")
	alarm.Period = period
	alarm.Metric.Statistic = autoscaling.StatisticMaximum
	s.Write(func(tx *fsm.Tx) { tx.PutAlarmTask(&alarm) })

	store := metrics.NewStore(func() autoscaling.Time { return s.Now }, nil)
	store.Listen(s.Now.Add(-24 * time.Hour))
	s.Advance(300 * time.Millisecond)
	for second := range int(4 * period / time.Second) {
		if _, err := store.Put(uid, []metrics.Sample{{Metric: alarm.Metric.Name, Value: sampleAt(second)}}); err != nil {
			t.Fatal(err)
		}
		due, _ := plan.EvaluateAlarms(s.View().Reader, []autoscaling.UID{uid}, s.Now, plan.AlarmInputs{Samples: store}, nil)
		for _, report := range due {
			s.MustDo(func(tx *fsm.Tx) error { return s.Ops.ReportAlarm(tx, report) })
			s.Drive()
		}
		s.Advance(time.Second)
	}
	return s.Group("web").Desired
}

func TestOneSampleCountsInOnePeriod(t *testing.T) {
	spike := func(second int) float64 {
		if second == 0 {
			return 100
		}
		return 0
	}
	for _, period := range []time.Duration{time.Second, 10 * time.Second, 20 * time.Minute} {
		if n := executionsOf(t, period, spike); n != 1 {
			t.Errorf("with a period of %s, one breaching sample executes the rule %d times", period, n)
		}
		if n := executionsOf(t, period, func(int) float64 { return 100 }); n != 4 {
			t.Errorf("a breach of four periods of %s executes the rule %d times", period, n)
		}
	}
}
