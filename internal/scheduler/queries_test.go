package scheduler

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// fakeQueue is a metric source that works, fails or hangs.
type fakeQueue struct {
	reply atomic.Pointer[func(context.Context) (float64, error)]
	asked atomic.Int32
}

func (q *fakeQueue) set(reply func(context.Context) (float64, error)) { q.reply.Store(&reply) }

func (q *fakeQueue) has(length float64) {
	q.set(func(context.Context) (float64, error) { return length, nil })
}

func (q *fakeQueue) TakesQueries() bool { return false }

func (q *fakeQueue) Query(ctx context.Context, _ string) (float64, error) {
	q.asked.Add(1)
	return (*q.reply.Load())(ctx)
}

// scaleByQueue scales a group by the number of waiting jobs.
func (f *fixture) scaleByQueue(group string) { f.scaleBy(group, autoscaling.Metric{Source: "queue"}) }

// scaleBy adds two instances to a group while a metric is above 100, and removes two while it is below 10.
func (f *fixture) scaleBy(group string, metric autoscaling.Metric) {
	f.t.Helper()
	name := control.GroupName{Namespace: "default", ID: group}
	f.must(func(tx *fsm.Tx) error {
		var errs []error
		for id, by := range map[string]int32{"add-two": 2, "remove-two": -2} {
			_, err := f.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
				Parent: name, NewMeta: control.NewMeta{ID: id},
				Record: autoscaling.Rule{Simple: &autoscaling.SimpleRule{AdjustmentType: autoscaling.ChangeInCapacity, Adjustment: by}},
			})
			errs = append(errs, err)
		}
		for _, c := range []struct {
			id, rule   string
			comparison autoscaling.Comparison
			threshold  float64
		}{{"long", "add-two", autoscaling.GreaterThan, 100}, {"short", "remove-two", autoscaling.LessThan, 10}} {
			a := autoscaling.DefaultAlarmTask()
			a.Metric, a.Metric.Statistic = metric, autoscaling.StatisticAverage
			a.Period, a.EvaluationPeriods, a.DatapointsToAlarm = 10*time.Second, 2, 2
			a.Comparison, a.Threshold, a.Rules = c.comparison, c.threshold, []string{c.rule}
			_, err := f.ops.CreateAlarmTask(tx, control.CreateChildRequest[autoscaling.AlarmTask]{
				Parent: name, NewMeta: control.NewMeta{ID: c.id}, Record: a})
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	})
}

func TestAGroupFollowsAMetricSource(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		queue := &fakeQueue{}
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue}
		queue.has(50)
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.DefaultCooldown, s.Max = time.Second, 3 })
		f.scaleByQueue("web")
		serving := func(n int) func() bool {
			return func() bool { return f.inState(g, autoscaling.InService) == n }
		}
		f.eventually(10*time.Second, "in service", serving(1))
		time.Sleep(time.Minute)
		if asked := queue.asked.Load(); asked > 15 {
			t.Errorf("the source was asked %d times in about a minute, for two alarms of 10 s", asked)
		}
		queue.has(500)
		f.eventually(time.Minute, "two more", serving(3))

		for name, fault := range map[string]func(ctx context.Context) (float64, error){
			"is down": func(context.Context) (float64, error) {
				return 0, providers.Errorf(providers.Unavailable, "connection refused")
			},
			"hangs": func(ctx context.Context) (float64, error) { <-ctx.Done(); return 0, ctx.Err() },
			"has no value": func(context.Context) (float64, error) {
				return 0, providers.Errorf(providers.NotFound, "the query yields no series")
			},
		} {
			queue.set(fault)
			time.Sleep(time.Hour)
			if n := f.inState(g, autoscaling.InService); n != 3 {
				t.Errorf("%d instances are in service after an hour in which the source %s", n, name)
			}
			alarm := f.View().AlarmTask(g, "short")
			if reason := alarm.StateReason.String(); alarm.State != autoscaling.AlarmInsufficientData || !strings.Contains(reason, `metric source "queue": `) {
				t.Errorf("the alarm is %s, %q, while the source %s", alarm.State, reason, name)
			}
		}
		queue.has(0)
		f.eventually(time.Minute, "two less", serving(1))
	})
}

func TestSlowAnswersLeaveNoGapsInAnAlarm(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		queue := &fakeQueue{}
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue}
		queue.set(func(context.Context) (float64, error) {
			time.Sleep(time.Duration(queue.asked.Load()%4) * 500 * time.Millisecond)
			return 500, nil
		})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.Max = 1 })
		f.scaleByQueue("web")
		f.eventually(time.Minute, "the alarm", func() bool { return f.View().AlarmTask(g, "long").State == autoscaling.AlarmAlarm })
		since := f.View().AlarmTask(g, "long").StateTime
		time.Sleep(time.Hour)
		if a := f.View().AlarmTask(g, "long"); a.StateTime != since {
			t.Errorf("the alarm has changed: it is %s, %s", a.State, a.StateReason)
		}
	})
}

func TestAMetricSourceThatHangsDoesNotDelayOthers(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		queue, prom := &fakeQueue{}, &fakeQueue{}
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue, "prom": prom}
		queue.has(50)
		prom.set(func(ctx context.Context) (float64, error) { <-ctx.Done(); return 0, ctx.Err() })
		f.configure()
		f.lead()
		defer f.resign()
		f.group("web", 1, nil)
		f.scaleByQueue("web")
		f.must(func(tx *fsm.Tx) error {
			var errs []error
			for n := range 3 * maxQueries {
				a := autoscaling.DefaultAlarmTask()
				a.Metric = autoscaling.Metric{Source: "prom", Query: fmt.Sprint("up", n), Statistic: autoscaling.StatisticAverage}
				a.Comparison, a.Rules = autoscaling.GreaterThan, []string{"add-two"}
				_, err := f.ops.CreateAlarmTask(tx, control.CreateChildRequest[autoscaling.AlarmTask]{
					Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: fmt.Sprint("up-", n)}, Record: a})
				errs = append(errs, err)
			}
			return errors.Join(errs...)
		})
		time.Sleep(10 * time.Minute)
		if asked := queue.asked.Load(); asked < 50 {
			t.Errorf("the source that works was asked %d times in ten minutes, for alarms of 10 s", asked)
		}
	})
}
