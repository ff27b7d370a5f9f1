package plan_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/test/tier"
)

var jobsLessRequests = autoscaling.Metric{Formula: "jobs - requests", Statistic: "AVERAGE", Inputs: []autoscaling.MetricInput{
	{ID: "jobs", Source: "queue", Statistic: "MAXIMUM"}, {ID: "requests", Source: "balancer", Name: "requests", Statistic: "MINIMUM"},
}}

func TestAPartialInputMakesTheFormulaOfARulePartial(t *testing.T) {
	tier.Long(t)
	w := newMeasuredWorld(t, 2, time.Second)
	rule := &autoscaling.Rule{Load: &autoscaling.LoadRule{Metric: jobsLessRequests, Period: 15 * time.Second}}
	want := func(known, partial bool, why string) {
		t.Helper()
		o := plan.Observe(w.View().Reader, w.g, rule, w.Now, w.inputs())
		if o.Known != known || o.LowerBound != partial || known && o.Value != 6 || !strings.HasPrefix(o.Why.String(), why) {
			t.Errorf("got %+v", o)
		}
	}
	w.sample(polledJobs, 0, 10)
	want(false, false, "input requests: no data")
	w.sample(allRequests, metrics.Silent, 4)
	want(true, true, "input requests: requests is a lower bound")
	w.sample(allRequests, 0, 4)
	want(true, false, "")
	w.failure = "refused"
	want(true, true, "input jobs: refused")
}

func TestAnAlarmOnAFormulaScalesInOnlyWithWholeInputs(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		doubt   metrics.Doubt
		failure note.Note
		isHeld  bool
	}{
		"whole":          {},
		"a silent input": {doubt: metrics.Silent, isHeld: true},
		"a failed query": {failure: "refused", isHeld: true},
	} {
		w := newMeasuredWorld(t, 2, time.Second)
		w.MustDo(func(tx *fsm.Tx) error {
			remove := &autoscaling.SimpleRule{AdjustmentType: autoscaling.ChangeInCapacity, Adjustment: -1}
			tx.PutRule(&autoscaling.Rule{Meta: autoscaling.Meta{ID: "remove"}, Group: w.g.UID, Simple: remove})
			tx.PutAlarmTask(&autoscaling.AlarmTask{
				Meta: autoscaling.Meta{ID: "low"}, Group: w.g.UID, Metric: jobsLessRequests, Period: 20 * time.Second,
				EvaluationPeriods: 1, Comparison: autoscaling.LessThan, Threshold: 30, Rules: []string{"remove"},
			})
			return nil
		})
		w.sample(polledJobs, 0, 10, 30)
		w.sample(allRequests, c.doubt, 4, 8)
		w.failure = c.failure
		noFloor := func(fsm.Reader, *autoscaling.Group, autoscaling.Time) (int32, note.Note) { return 0, "" }
		due, _ := plan.EvaluateAlarms(w.View().Reader, []autoscaling.UID{w.g.UID}, w.Now, w.inputs(), noFloor)
		const reason = "jobs - requests is 26 for jobs = 30, requests = 4; 1 of 1 datapoints < 30"
		if len(due) != 1 || due[0].HoldScaleIn != c.isHeld || !strings.HasPrefix(due[0].Evaluation.Reason.String(), reason) {
			t.Errorf("%s: got %+v", name, due)
		}
	}
}
