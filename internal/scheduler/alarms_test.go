package scheduler

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func (f *fixture) ruleAndAlarm(group string) {
	f.t.Helper()
	name := control.GroupName{Namespace: "default", ID: group}
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
			Parent: name, NewMeta: control.NewMeta{ID: "add-two"},
			Record: autoscaling.Rule{Simple: &autoscaling.SimpleRule{AdjustmentType: autoscaling.ChangeInCapacity, Adjustment: 2}},
		})
		if err != nil {
			return err
		}
		a := autoscaling.DefaultAlarmTask()
		a.Metric.Name = "requests"
		a.Period, a.EvaluationPeriods, a.DatapointsToAlarm = 10*time.Second, 2, 2
		a.Comparison, a.Threshold, a.Rules = autoscaling.GreaterThan, 100, []string{"add-two"}
		_, err = f.ops.CreateAlarmTask(tx, control.CreateChildRequest[autoscaling.AlarmTask]{Parent: name, NewMeta: control.NewMeta{ID: "busy"}, Record: a})
		return err
	})
}

func TestBreachOfAPushedMetricScalesOut(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.DefaultCooldown = time.Second })
		f.ruleAndAlarm("web")
		f.eventually(10*time.Second, "in service", func() bool { return f.inState(g, autoscaling.InService) == 1 })
		push := func(value float64) {
			if _, err := f.scheduler.Samples.Put(g, []metrics.Sample{{Metric: "requests", Value: value}}); err != nil {
				t.Fatal(err)
			}
		}
		for range 30 {
			push(50)
			time.Sleep(time.Second)
		}
		if state := f.View().AlarmTask(g, "busy").State; state != autoscaling.AlarmOK {
			t.Errorf("alarm is %s, want OK", state)
		}
		for range 15 {
			push(500)
			time.Sleep(time.Second)
		}
		f.eventually(2*time.Second, "two more", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		time.Sleep(time.Minute) // no more samples arrive
		synctest.Wait()
		if state := f.View().AlarmTask(g, "busy").State; state != autoscaling.AlarmInsufficientData {
			t.Errorf("alarm is %s without data", state)
		}
	})
}

// Of two alarms that are raised by the same samples, the one that wants more wins, whatever their ids.
func TestAlarmsThatAreRaisedTogetherAgree(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 3, func(s *autoscaling.GroupSpec) { s.DefaultCooldown = 50 * time.Second })
		f.ruleAndAlarm("web")
		f.must(func(tx *fsm.Tx) error {
			remove, calm := *tx.Rule(g, "add-two"), *tx.AlarmTask(g, "busy")
			remove.ID, remove.Simple = "remove-one", &autoscaling.SimpleRule{AdjustmentType: autoscaling.ChangeInCapacity, Adjustment: -1}
			calm.ID, calm.Metric.Name, calm.Comparison, calm.Rules = "a-calm", "queue", autoscaling.LessThan, []string{remove.ID}
			tx.PutRule(&remove)
			tx.PutAlarmTask(&calm)
			return nil
		})
		time.Sleep(time.Minute)
		for range 30 {
			if _, err := f.scheduler.Samples.Put(g, []metrics.Sample{{Metric: "queue", Value: 1}, {Metric: "requests", Value: 500}}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		f.wantDesired(g, 5, "after both were raised")
	})
}

// A sum leaves out the current second. So the evaluation on a single sample does not count it yet.
func TestSumOfASingleSampleRaisesTheAlarm(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.DefaultCooldown = time.Second })
		f.ruleAndAlarm("web")
		f.must(func(tx *fsm.Tx) error {
			a := *tx.AlarmTask(g, "busy")
			a.Metric.Statistic, a.EvaluationPeriods, a.DatapointsToAlarm = autoscaling.StatisticSum, 1, 1
			tx.PutAlarmTask(&a)
			return nil
		})
		state := func() autoscaling.AlarmState { return f.View().AlarmTask(g, "busy").State }
		for _, phase := range []time.Duration{0, 300 * time.Millisecond, 300 * time.Millisecond, 300 * time.Millisecond} {
			time.Sleep(time.Minute + phase) // much longer than the alarm's window
			f.eventually(time.Second, "no data", func() bool { return state() == autoscaling.AlarmInsufficientData })
			if _, err := f.scheduler.Samples.Put(g, []metrics.Sample{{Metric: "requests", Value: 500}}); err != nil {
				t.Fatal(err)
			}
			f.eventually(2*time.Second, "the alarm", func() bool { return state() == autoscaling.AlarmAlarm })
		}
	})
}

func TestScheduledTaskRunsAtItsTime(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, nil)
		five := int32(5)
		f.must(func(tx *fsm.Tx) error {
			task := autoscaling.DefaultScheduledTask()
			task.StartTime = f.Now().Add(time.Hour)
			task.Capacity = &autoscaling.Capacity{Desired: &five}
			_, err := f.ops.CreateScheduledTask(tx, control.CreateChildRequest[autoscaling.ScheduledTask]{
				Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: "morning"}, Record: task,
			})
			return err
		})
		time.Sleep(59 * time.Minute)
		synctest.Wait()
		if n := f.inState(g, autoscaling.InService); n != 1 {
			t.Errorf("%d in service before the time", n)
		}
		f.lead() // the deadline is the state's, not the leader's
		time.Sleep(time.Minute)
		f.eventually(2*time.Second, "five", func() bool { return f.inState(g, autoscaling.InService) == 5 })
	})
}
