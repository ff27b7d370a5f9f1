package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/test/tier"
)

// measuredWorld has one group, which is a minute old, and its samples.
type measuredWorld struct {
	*controltest.World
	t       testing.TB
	g       *autoscaling.Group
	store   *metrics.Store
	failure note.Note // of every query
}

func newMeasuredWorld(t testing.TB, instances int32, warmup time.Duration) *measuredWorld {
	w := &measuredWorld{World: controltest.New(), t: t}
	w.store = metrics.NewStore(func() autoscaling.Time { return w.Now }, nil)
	w.store.Listen(w.Now.Add(-time.Hour))
	w.store.StampServing(func(g autoscaling.UID) int32 { return w.View().Counts(g).Serving })
	w.MustDo(func(tx *fsm.Tx) error {
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "app"}, Template: autoscaling.Template{Provider: "sim"},
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Max, spec.Desired, spec.DefaultWarmup, spec.Configuration.ID = 4, instances, warmup, "app"
		_, err = w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Spec: spec, DesiredNamed: true})
		return err
	})
	w.Drive()
	w.Advance(time.Minute)
	g := *w.Group("web")
	g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}}
	w.g = &g
	return w
}

func (w *measuredWorld) inputs() plan.AlarmInputs {
	return plan.AlarmInputs{Samples: w.store, SourceFailure: func(string, autoscaling.Metric) note.Note { return w.failure }}
}

// sample stores the values, two seconds apart.
func (w *measuredWorld) sample(m autoscaling.Metric, doubt metrics.Doubt, values ...float64) {
	for _, v := range values {
		w.Advance(2 * time.Second)
		if _, err := w.store.PutMeasured(w.g.UID, m.Source, []metrics.Sample{{Metric: m.Series(), Value: v, Doubt: doubt}}); err != nil {
			w.t.Fatal(err)
		}
	}
}

var (
	pushedJobs  = autoscaling.Metric{Source: "push", Name: "jobs"}
	polledJobs  = autoscaling.Metric{Source: "queue"}
	measuredCPU = autoscaling.Metric{Source: "provider", Name: "cpu_utilization"}
	allRequests = autoscaling.Metric{Source: "balancer", Name: "requests"}
	slowest     = autoscaling.Metric{Source: "balancer", Name: "latency_p99"}
)

func TestWhatRulesObserve(t *testing.T) {
	tier.Long(t)
	type world = *measuredWorld
	tracking := func(m autoscaling.Metric, seconds int) *autoscaling.Rule {
		return &autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{Metric: m, Period: time.Duration(seconds) * time.Second}}
	}
	load := func(m autoscaling.Metric) *autoscaling.Rule {
		return &autoscaling.Rule{Load: &autoscaling.LoadRule{Metric: m, Period: 15 * time.Second}}
	}
	meanCPU := autoscaling.Metric{Source: "provider", Name: metrics.GroupMean("cpu_utilization")}
	for name, c := range map[string]struct {
		instances int32
		rule      *autoscaling.Rule
		before    func(w world)
		want      string // the beginning of the observation
	}{
		"the mean of the period": {2, tracking(pushedJobs, 4), func(w world) { w.sample(pushedJobs, 0, 90, 10, 30) }, "20 × 2"},
		"the newest sample":      {2, load(polledJobs), func(w world) { w.sample(polledJobs, 0, 90, 10, 30) }, "30 × 2"},
		"a period between samples": {2, tracking(measuredCPU, 1), func(w world) {
			w.sample(measuredCPU, 0, 10, 30)
			w.Advance(1900 * time.Millisecond)
		}, "30 × 2"},
		"samples have stopped": {2, load(pushedJobs), func(w world) {
			w.sample(pushedJobs, 0, 10, 30)
			w.Advance(16 * time.Second)
		}, `unknown: no data: source "push" has no samples of jobs in the last 15s`},
		"tracking without instances": {0, tracking(pushedJobs, 15), func(w world) { w.sample(pushedJobs, 0, 5) }, "unknown: no data: no instance"},
		"load without instances":     {0, load(pushedJobs), func(w world) { w.sample(pushedJobs, 0, 5) }, "5 × 0"},
		"all warm up":                {2, tracking(measuredCPU, 15), func(w world) { w.sample(meanCPU, metrics.Warming, 95) }, "at least 95 × 2: cpu_utilization counts for scale-out only"},
		"a process is silent":        {2, load(allRequests), func(w world) { w.sample(allRequests, metrics.Silent, 5) }, "at least 5 × 2: requests is a lower bound"},
		"it is back": {2, load(allRequests), func(w world) {
			w.sample(allRequests, metrics.Silent, 5)
			w.sample(allRequests, 0, 9)
		}, "9 × 2"},
		"a query fails":      {2, load(polledJobs), func(w world) { w.failure = "refused" }, "unknown: refused"},
		"it fails only now":  {2, load(polledJobs), func(w world) { w.sample(polledJobs, 0, 5); w.failure = "refused" }, "at least 5 × 2: refused"},
		"a negative sample":  {2, tracking(pushedJobs, 15), func(w world) { w.sample(pushedJobs, 0, -40, 50) }, "at least 5 × 2: a sample of jobs is negative"},
		"a clock is ahead":   {2, load(pushedJobs), func(w world) { w.store.Put(w.g.UID, []metrics.Sample{{Metric: "jobs", Time: w.Now.Add(time.Minute)}}) }, "at least 0 × 2: a sample of jobs is from the future"},
		"a takeover":         {2, tracking(pushedJobs, 15), func(w world) { w.store.Listen(w.Now); w.sample(pushedJobs, 0, 5) }, "at least 5 × 2: samples of jobs may be missing"},
		"a sample before it": {2, load(pushedJobs), func(w world) { w.sample(pushedJobs, 0, 5); w.Advance(time.Second); w.store.Listen(w.Now) }, "at least 5 × 2: samples of jobs may be missing"},
		"a sample after it":  {2, load(pushedJobs), func(w world) { w.store.Listen(w.Now); w.sample(pushedJobs, 0, 5) }, "5 × 2"},
		"measurements go on across it": {2, tracking(meanCPU, 4), func(w world) {
			w.sample(meanCPU, 0, 5, 5, 5)
			w.store.Listen(w.Now)
			w.sample(meanCPU, 0, 5)
		}, "5 × 2"},
	} {
		w := newMeasuredWorld(t, c.instances, time.Second)
		c.before(w)
		o := plan.Observe(w.View().Reader, w.g, c.rule, w.Now, w.inputs())
		got := fmt.Sprintf("%v × %v", o.Value, o.Serving)
		if !o.Known {
			got = "unknown: " + o.Why.String()
		} else if o.LowerBound {
			got = "at least " + got + ": " + o.Why.String()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestWhatAlarmsObjectTo(t *testing.T) {
	tier.Long(t)
	type world = *measuredWorld
	simple := func(kind autoscaling.AdjustmentType, by int32) autoscaling.Rule {
		return autoscaling.Rule{Simple: &autoscaling.SimpleRule{AdjustmentType: kind, Adjustment: by}}
	}
	fifty := 50.0
	steps := autoscaling.Rule{Step: &autoscaling.StepRule{AdjustmentType: autoscaling.ChangeInCapacity, Steps: []autoscaling.RuleStep{
		{UpperBound: &fifty, Adjustment: -1}, {LowerBound: &fifty, Adjustment: 1},
	}}}
	add, nothing := simple(autoscaling.ChangeInCapacity, 1), func(world) {}
	fail := func(w world) { w.failure = "refused" }
	has := func(m autoscaling.Metric, d metrics.Doubt, v float64) func(world) {
		return func(w world) { w.sample(m, d, v, v, v, v, v, v, v, v, v, v) }
	}
	const ok, alarm, unknown = autoscaling.AlarmOK, autoscaling.AlarmAlarm, autoscaling.AlarmInsufficientData
	for name, c := range map[string]struct {
		metric autoscaling.Metric
		rule   autoscaling.Rule
		state  autoscaling.AlarmState
		warmup int // seconds
		before func(w world)
		want   string // a part of the objection
	}{
		"all is calm":                  {polledJobs, add, ok, 1, has(polledJobs, 0, 5), ""},
		"in ALARM at max_size":         {pushedJobs, add, alarm, 1, nothing, "is in ALARM"},
		"in ALARM, and only tasks":     {pushedJobs, add, alarm, 1, func(w world) { w.Write(func(tx *fsm.Tx) { tx.DeleteRule(w.g.UID, "day") }) }, ""},
		"in a step that scales out":    {pushedJobs, steps, alarm, 1, has(pushedJobs, 0, 170), "is in ALARM"},
		"in a step that scales in":     {pushedJobs, steps, alarm, 1, has(pushedJobs, 0, 120), ""},
		"a query fails":                {polledJobs, add, ok, 1, fail, "refused"},
		"for the present capacity":     {polledJobs, simple(autoscaling.ExactCapacity, 4), ok, 1, fail, "refused"},
		"for an alarm that shrinks":    {polledJobs, simple(autoscaling.ChangeInCapacity, -1), ok, 1, fail, ""},
		"a new leader has no reply":    {polledJobs, add, unknown, 1, nothing, "has no samples"},
		"the source is back, and high": {polledJobs, add, unknown, 1, func(w world) { w.sample(polledJobs, 0, 500) }, "earlier ones are missing"},
		"the source is back, and low":  {polledJobs, add, unknown, 1, func(w world) { w.sample(polledJobs, 0, 5) }, ""},
		"nothing is pushed":            {pushedJobs, add, unknown, 1, fail, ""},
		"no latency without requests":  {slowest, add, unknown, 1, has(allRequests, 0, 0), ""},
		"no latency without a reading": {slowest, add, unknown, 1, nothing, "no samples of requests"},
		"a process is silent":          {allRequests, add, ok, 1, has(allRequests, metrics.Silent, 0), "lower bound"},
		"a host is silent":             {measuredCPU, add, ok, 1, has(measuredCPU, metrics.Silent, 0), "a host"},
		"usage is not measured":        {measuredCPU, add, unknown, 1, nothing, "has no samples"},
		"all warm up":                  {measuredCPU, add, unknown, 3600, nothing, ""},
	} {
		w := newMeasuredWorld(t, 4, time.Duration(c.warmup)*time.Second)
		w.Write(func(tx *fsm.Tx) {
			rule, a := c.rule, autoscaling.DefaultAlarmTask()
			rule.ID, rule.Group = "rule", w.g.UID
			a.ID, a.Group, a.Rules, a.State, a.Metric = "busy", w.g.UID, []string{"rule"}, c.state, c.metric
			a.Period, a.EvaluationPeriods, a.DatapointsToAlarm = 10*time.Second, 2, 2
			a.Comparison, a.Threshold = autoscaling.GreaterThan, 100
			tx.PutRule(&rule)
			tx.PutAlarmTask(&a)
			tx.PutRule(&autoscaling.Rule{Meta: autoscaling.Meta{ID: "day"}, Group: w.g.UID, Window: &autoscaling.WindowRule{}})
		})
		c.before(w)
		got := plan.AlarmObjection(w.View().Reader, w.g, w.Now, w.inputs()).String()
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		if in := w.inputs(); c.metric.Source == autoscaling.MetricSourceBalancer {
			in.CountsTraffic = func(*autoscaling.Group) bool { return false }
			if got := plan.AlarmObjection(w.View().Reader, w.g, w.Now, in); got != "" {
				t.Errorf("%s, behind a balancer that counts nothing: %q", name, got)
			}
		}
	}
}

func BenchmarkObserve(b *testing.B) {
	w := newMeasuredWorld(b, 4, time.Second)
	w.sample(autoscaling.Metric{Source: "provider", Name: metrics.GroupMean("cpu_utilization")}, 0, make([]float64, 450)...)
	rule := &autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{Metric: measuredCPU, Period: 15 * time.Second}}
	r, in := w.View().Reader, w.inputs()
	b.ReportAllocs()
	for b.Loop() {
		if !plan.Observe(r, w.g, rule, w.Now, in).Known {
			b.Fatal("blind")
		}
	}
}

func TestARuleOnCPUSeesTheWarmUpAndTheRequests(t *testing.T) {
	tier.Long(t)
	w := newMeasuredWorld(t, 2, time.Hour)
	rule := &autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{Metric: measuredCPU, Period: 15 * time.Second}}
	w.sample(autoscaling.Metric{Source: "provider", Name: metrics.GroupMean("cpu_utilization")}, metrics.Warming, 95)
	for _, doubt := range []metrics.Doubt{metrics.NoDoubt, metrics.Silent} {
		w.sample(allRequests, doubt, 7)
		o := plan.Observe(w.View().Reader, w.g, rule, w.Now, w.inputs())
		if !o.Warming || o.Requests != 7 || o.CountsRequests != (doubt == metrics.NoDoubt) {
			t.Errorf("doubt %d: %+v", doubt, o)
		}
	}
}
