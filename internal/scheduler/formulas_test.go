package scheduler

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// fixedCPU is a cloud whose machines all use the same CPU.
type fixedCPU struct {
	*simtest.Cloud
	percent atomic.Int32
}

func (c *fixedCPU) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	usages, err := c.Cloud.Usage(ctx, host, cluster)
	for n := range usages {
		usages[n].CPUPercent = float64(c.percent.Load())
	}
	return usages, err
}

// formulaWorld has the groups web and db, and the source queue.
type formulaWorld struct {
	ruled
	queue *fakeQueue
	cpu   *fixedCPU
}

func withFormulas(t *testing.T, desired int32, test func(*testing.T, formulaWorld)) {
	bubble.Test(t, func(t *testing.T) {
		cpu, queue := &fixedCPU{Cloud: newCloud(t)}, &fakeQueue{}
		queue.has(0)
		f := newRuleFixture(t, options{cloud: cpu.Cloud})
		f.scheduler.Compute["sim"] = cpu
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue}
		f.lead()
		defer f.resign()
		settings := func(s *autoscaling.GroupSpec) {
			s.Max = 8
			s.DefaultCooldown = time.Second
			s.DefaultWarmup = time.Second
		}
		f.group("db", 1, settings)
		test(t, formulaWorld{ruled{f, f.group("web", desired, settings)}, queue, cpu})
	})
}

func (w formulaWorld) wantAfter(d time.Duration, desired int32, reason func() string, words string) {
	w.t.Helper()
	time.Sleep(d)
	if w.desired() != desired || !strings.Contains(reason(), words) {
		w.t.Fatalf("desired is %d, since %s\nwant %d, since %s", w.desired(), reason(), desired, words)
	}
}

func (w formulaWorld) ruleReason() string { return w.status("queue").Reason.String() }

func (w formulaWorld) lastCause() string {
	for a := range w.View().Activities(w.web) {
		if !isRejected(a) {
			return a.Cause.String()
		}
	}
	return ""
}

func (w formulaWorld) deleteDatabase() {
	w.must(func(tx *fsm.Tx) error {
		_, err := w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: control.GroupName{Namespace: "default", ID: "db"}, Force: true})
		return err
	})
}

var (
	dbInput      = autoscaling.MetricInput{ID: "db", Group: "db", Source: "provider", Name: "cpu_utilization", Statistic: "AVERAGE"}
	jobsInput    = autoscaling.MetricInput{ID: "jobs", Source: "queue", Statistic: "AVERAGE"}
	workersInput = autoscaling.MetricInput{ID: "workers", Source: "group", Name: "desired", Statistic: "AVERAGE"}
)

func formulaOf(text string, inputs ...autoscaling.MetricInput) autoscaling.Metric {
	return autoscaling.Metric{Formula: text, Inputs: inputs, Statistic: autoscaling.StatisticAverage}
}

func (w formulaWorld) followFormula(text string, inputs ...autoscaling.MetricInput) {
	rule := followsLoad(20)
	rule.Load.Metric = formulaOf(text, inputs...)
	w.createRule("web", "queue", rule)
}

func refuseConnection(context.Context) (float64, error) { return 0, errors.New("connection refused") }

func TestAFormulaHoldsWorkersBackWhileTheDatabaseIsBusy(t *testing.T) {
	tier.Long(t)
	withFormulas(t, 2, func(t *testing.T, w formulaWorld) {
		w.cpu.percent.Store(93)
		w.queue.has(120)
		w.followFormula("db > 80 ? min(jobs, workers * 20) : jobs", dbInput, jobsInput, workersInput)
		w.wantAfter(10*time.Minute, 2, w.ruleReason, "db > 80 ? min(jobs, workers * 20) : jobs is 40 for db = 93, jobs = 120, workers = 2; load 40")
		w.cpu.percent.Store(30)
		w.wantAfter(time.Minute, 6, w.lastCause, ": jobs is 120 for db = ")

		w.queue.set(refuseConnection)
		w.wantAfter(15*time.Minute, 6, w.ruleReason, `input jobs: no data: metric source "queue": connection refused`)
		w.queue.has(60)
		w.wantAfter(5*time.Minute, 3, w.ruleReason, "is 60 for")
		w.deleteDatabase()
		w.queue.has(0)
		w.wantAfter(15*time.Minute, 3, w.ruleReason, "input db: group db does not exist")
	})
}

func TestARuleHoldsItsGroupWhileItsFormulaIsNoLoad(t *testing.T) {
	tier.Long(t)
	withFormulas(t, 4, func(t *testing.T, w formulaWorld) {
		w.followFormula("100 / jobs - 10", jobsInput)
		w.wantAfter(15*time.Minute, 4, w.ruleReason, "100 / jobs - 10 is +Inf for jobs = 0, which is not a finite number")
		w.queue.has(20)
		w.wantAfter(15*time.Minute, 4, w.ruleReason, "is -5 for jobs = 20; the value -5")
	})
}

func TestATrackingRuleFollowsAFormula(t *testing.T) {
	tier.Long(t)
	withFormulas(t, 1, func(t *testing.T, w formulaWorld) {
		w.queue.has(50)
		rule := tracks(10, false)
		serving := workersInput
		serving.Name = "in_service"
		rule.TargetTracking.Metric = formulaOf("jobs / workers", jobsInput, serving)
		w.createRule("web", "queue", rule)
		w.wantAfter(10*time.Minute, 5, w.ruleReason, "jobs / workers is 10 for jobs = 50, workers = 5")
	})
}

func TestAlarmsCompareAFormula(t *testing.T) {
	tier.Long(t)
	withFormulas(t, 2, func(t *testing.T, w formulaWorld) {
		long := func() string { return w.View().AlarmTask(w.web, "long").StateReason.String() }
		w.cpu.percent.Store(93)
		w.queue.has(500)
		w.scaleBy("web", formulaOf("db < 80 and workers < 4 ? jobs : min(jobs, 50)", dbInput, jobsInput, workersInput))
		w.wantAfter(10*time.Minute, 2, long, "is 50 for db = 93, jobs = 500, workers = 2; 0 of 2 datapoints > 100")
		w.cpu.percent.Store(30)
		time.Sleep(10 * time.Minute)
		grown := w.desired()
		if grown != 4 && grown != 6 || !strings.Contains(w.lastCause(), "is 500 for db = ") { // the mean of a period lags
			t.Fatalf("desired is %d, since %s", grown, w.lastCause())
		}

		w.queue.set(refuseConnection)
		w.wantAfter(15*time.Minute, grown, long, `input jobs: no data: metric source "queue": connection refused`)
		w.deleteDatabase()
		w.queue.has(0)
		w.wantAfter(15*time.Minute, grown, long, "input db: group db does not exist")
		w.group("db", 1, nil)
		w.wantAfter(15*time.Minute, 0, w.lastCause, "is 0 for db = 30, jobs = 0")
	})
}
