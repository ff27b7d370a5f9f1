package scheduler

import (
	"maps"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestARuleAtMaxSizeShowsInGaugesSamplesAndFindingsAcrossLeaders(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		slow := 15 * time.Second
		f := newFixture(t, options{quick: true, limits: Limits{ObserveInterval: slow, UsageInterval: slow}})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.Max = 2 })
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
				Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: "queue"},
				Record: autoscaling.Rule{Load: &autoscaling.LoadRule{
					Metric: autoscaling.Metric{Source: autoscaling.MetricSourcePush, Name: "jobs", Statistic: autoscaling.StatisticAverage}, PerInstance: 20, Period: slow,
				}},
			})
			return err
		})
		push := func(d time.Duration) {
			for range d / slow {
				if _, err := f.scheduler.Samples.Put(g, []metrics.Sample{{Metric: "jobs", Value: 130}}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(slow)
			}
		}
		findings := func() []explain.Finding {
			return explain.RuleFindings(f.View().Reader, f.View().Groups(""), f.scheduler, f.Now())
		}

		push(7 * time.Minute)
		if got, ok := f.gauge("autoscaling_rule_recommendation"); !ok || got != 7 {
			t.Errorf("the gauge is %v (%t), want 7", got, ok)
		}
		for _, name := range []string{"autoscaling_rule_value", "autoscaling_rule_load"} {
			if got, ok := f.gauge(name); !ok || got != 130 {
				t.Errorf("%s is %v (%t), want 130", name, got, ok)
			}
		}
		if got, want := f.ruleStateGauges(), map[string]float64{"TRACKING": 0, "BLIND": 0, "HELD": 1, "OBSERVING": 0}; !maps.Equal(got, want) {
			t.Errorf("states %v, want %v", got, want)
		}
		for metric, want := range map[string]float64{"queue/load": 130, "queue/recommendation": 7} {
			points, err := f.scheduler.Samples.Query(g, metrics.Query{
				Source: autoscaling.MetricSourceRule, Metric: metric, From: f.Now().Add(-3 * time.Minute), To: f.Now(), Period: time.Minute,
			})
			if err != nil || len(points) != 3 || points[2].Value != want {
				t.Errorf("%s: %+v, %v", metric, points, err)
			}
		}
		if found := findings(); len(found) > 0 {
			t.Errorf("after 7 minutes: %+v", found)
		}

		f.lead()
		push(4 * time.Minute)
		if found := findings(); len(found) != 1 || found[0].Kind != explain.KindHeldAtMax {
			t.Errorf("after 11 minutes and a change of leader: %+v", found)
		}
		time.Sleep(10 * time.Minute)
		if got, ok := f.gauge("autoscaling_rule_value"); ok || f.ruleStateGauges()["BLIND"] != 1 {
			t.Errorf("without samples, the value is %v and the states are %v", got, f.ruleStateGauges())
		}
		f.resign()
		if got := f.ruleStateGauges(); len(got) > 0 {
			t.Errorf("a follower shows %v", got)
		}
	})
}

// ruleStateGauges returns the gauges of the only rule by state.
func (f *fixture) ruleStateGauges() map[string]float64 {
	families, err := f.registry.Gather()
	if err != nil {
		f.t.Fatal(err)
	}
	states := map[string]float64{}
	for _, family := range families {
		if family.GetName() == "autoscaling_rule_state" {
			for _, m := range family.GetMetric() {
				states[m.GetLabel()[3].GetValue()] = m.GetGauge().GetValue() // labels are sorted by name
			}
		}
	}
	return states
}
