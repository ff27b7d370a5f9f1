package scheduler

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
)

const rulePeriod = autoscaling.DefaultRulePeriod

var (
	pushedM  = autoscaling.Metric{Source: autoscaling.MetricSourcePush, Name: "m", Statistic: autoscaling.StatisticAverage}
	webGroup = control.GroupName{Namespace: "default", ID: "web"}
	// hoursOfRules are limits with which hours of virtual time are cheap.
	hoursOfRules = Limits{
		ObserveInterval: 5 * time.Second, UsageInterval: time.Hour, AlarmInterval: time.Minute, QueryInterval: time.Hour,
		PoolInterval: time.Hour, CheckInterval: time.Hour, RewriteEvery: time.Hour,
	}
)

// ruled is a leader with the group "web", in a state that allows continuous rules.
type ruled struct {
	*fixture
	web autoscaling.UID
}

// withRules runs a test in virtual time, which starts at midnight.
func withRules(t *testing.T, o options, launch time.Duration, desired int32, change func(*autoscaling.GroupSpec), test func(*testing.T, ruled)) {
	t.Helper()
	bubble.Test(t, func(t *testing.T) {
		cloud, err := simtest.New(sim.Settings{Seed: 1, Store: "store-1", LaunchDelay: launch})
		if err != nil {
			t.Fatal(err)
		}
		o.cloud = cloud
		f := newRuleFixture(t, o)
		f.lead()
		defer f.resign()
		test(t, ruled{f, f.group("web", desired, change)})
	})
}

func newRuleFixture(t testing.TB, o options) *fixture {
	f := newFixture(t, o)
	f.configure()
	return f
}

func tracks(target float64, predictive bool) autoscaling.Rule {
	return autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{
		Metric: pushedM, Target: target, Predictive: predictive, Headroom: autoscaling.DefaultHeadroom,
		Period: rulePeriod, ScaleInWindow: autoscaling.DefaultScaleInWindow,
	}}
}

func followsLoad(perInstance float64) autoscaling.Rule {
	return autoscaling.Rule{Load: &autoscaling.LoadRule{
		Metric: pushedM, PerInstance: perInstance,
		Period: rulePeriod, ScaleInWindow: autoscaling.DefaultScaleInWindow, IdleAfter: autoscaling.DefaultIdleAfter,
	}}
}

func keepsWindow(cron string, d time.Duration, capacity int32) autoscaling.Rule {
	return autoscaling.Rule{Window: &autoscaling.WindowRule{Cron: cron, TimeZone: "UTC", Duration: d, Capacity: capacity}}
}

func (f *fixture) createRule(group, id string, rule autoscaling.Rule) (created *autoscaling.Rule) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) (err error) {
		created, err = f.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
			Parent: control.GroupName{Namespace: "default", ID: group}, NewMeta: control.NewMeta{ID: id}, Record: rule,
		})
		return err
	})
	return created
}

func (f *fixture) putSample(g autoscaling.UID, metric string, value float64) {
	f.t.Helper()
	if _, err := f.scheduler.Samples.Put(g, []metrics.Sample{{Metric: metric, Value: value}}); err != nil {
		f.t.Fatal(err)
	}
}

// scheduleSizes creates a task that sets sizes once, after a while.
func (f ruled) scheduleSizes(after time.Duration, c autoscaling.Capacity) {
	f.t.Helper()
	task := autoscaling.DefaultScheduledTask()
	task.StartTime, task.Capacity = f.Now().Add(after), &c
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.CreateScheduledTask(tx, control.CreateChildRequest[autoscaling.ScheduledTask]{
			Parent: webGroup, NewMeta: control.NewMeta{ID: "night"}, Record: task,
		})
		return err
	})
}

// changeGroup changes the record of the group directly.
func (f ruled) changeGroup(change func(*autoscaling.Group)) {
	f.must(func(tx *fsm.Tx) error {
		tx.ChangeGroup(f.web, func(g *autoscaling.Group) bool { change(g); return true })
		return nil
	})
}

func (f ruled) desired() int32 { return f.View().Group(f.web).Desired }
func (f ruled) serving() int32 { return f.View().Counts(f.web).Serving }

// serve pushes each instance's share of a total load every five seconds, for a while.
func (f ruled) serve(total float64, d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Second) {
		synctest.Wait()
		f.putSample(f.web, "m", total/float64(max(f.serving(), 1)))
	}
	synctest.Wait()
}

func (f ruled) status(id string) autoscaling.RuleStatus {
	f.t.Helper()
	statuses := f.scheduler.RuleStatuses(f.web)
	at := slices.IndexFunc(statuses, func(s autoscaling.RuleStatus) bool { return s.Rule == id })
	if at < 0 {
		f.t.Fatalf("rule %s has no status: %+v", id, statuses)
	}
	return statuses[at]
}

// countActivities returns how many activities of the group match.
func (f ruled) countActivities(match func(*autoscaling.Activity) bool) (n int) {
	for a := range f.View().Activities(f.web) {
		if match(a) {
			n++
		}
	}
	return n
}

func isRejected(a *autoscaling.Activity) bool { return a.Status == autoscaling.ActivityRejected }
func isScaleIn(a *autoscaling.Activity) bool  { return a.Kind == autoscaling.ScaleIn }

// succeed begins a term of a node that has all samples of the leader before.
func (f ruled) succeed() {
	since := f.scheduler.Samples.WholeSince()
	f.lead()
	f.scheduler.Samples.Listen(since)
}
