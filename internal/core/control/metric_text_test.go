package control_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// putAlarm creates the alarm "busy" on a metric.
func (b ruleBook) putAlarm(m autoscaling.Metric) error {
	if err := b.put("add", autoscaling.Rule{Simple: &autoscaling.SimpleRule{
		AdjustmentType: autoscaling.ChangeInCapacity, Adjustment: 1, Rounding: autoscaling.RoundNearest,
	}}); err != nil {
		return err
	}
	return b.Do(func(tx *fsm.Tx) error {
		_, err := b.Ops.CreateAlarmTask(tx, control.CreateChildRequest[autoscaling.AlarmTask]{
			Parent: ruleBookGroup, NewMeta: control.NewMeta{ID: "busy"}, Record: autoscaling.AlarmTask{
				Metric: m, Period: time.Minute, Comparison: autoscaling.GreaterThan, EvaluationPeriods: 1, Rules: []string{"add"},
			},
		})
		return err
	})
}

func TestQueriesMayHaveLinesAndVariablesDots(t *testing.T) {
	const query = "# all requests\nsum(\n\trate(requests_total[1m])\n)\n"
	metric := autoscaling.Metric{Source: "prom", Query: query, Statistic: autoscaling.StatisticAverage}
	for name, write := range map[string]func(ruleBook) error{
		"alarm": func(b ruleBook) error { return b.putAlarm(metric) },
		"rule": func(b ruleBook) error {
			return b.put("load", autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{Metric: metric, Target: 5, Period: time.Second}})
		},
		"variable": func(b ruleBook) error {
			return b.Do(func(tx *fsm.Tx) error {
				_, _, err := b.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
					Namespace: "default", NewMeta: control.NewMeta{ID: "shop"},
					Template: autoscaling.Template{Provider: "sim", Env: map[string]string{"spring.profiles.active": "a", "log-level": "b"}},
				})
				return err
			})
		},
	} {
		if err := write(newRuleBook(100)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	b := newRuleBook(100)
	if err := b.putAlarm(metric); err != nil {
		t.Fatal(err)
	}
	b.MustDo(func(tx *fsm.Tx) error {
		if got := tx.AlarmTask(b.Group("web").UID, "busy").Metric.Query; got != query {
			t.Errorf("the state has the query %q", got)
		}
		return nil
	})
}

// The API warns of it.
func TestAnAlarmMaySumThePollsOfASource(t *testing.T) {
	sum := autoscaling.Metric{Source: "queue", Statistic: autoscaling.StatisticSum}
	if err := newRuleBook(100).putAlarm(sum); err != nil {
		t.Error(err)
	}
}
