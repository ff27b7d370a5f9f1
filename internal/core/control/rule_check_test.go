package control_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// ruleBook is a world with the group "web".
type ruleBook struct{ *controltest.World }

var ruleBookGroup = control.GroupName{Namespace: "default", ID: "web"}

func newRuleBook(cpuMillis int32) ruleBook {
	w := controltest.New()
	w.MustDo(func(tx *fsm.Tx) error {
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "web"},
			Template: autoscaling.Template{Provider: "sim", CPUMillis: cpuMillis, StopTimeout: time.Second},
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Max, spec.Configuration.ID = 9, "web"
		_, err = w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Spec: spec})
		return err
	})
	return ruleBook{w}
}

// put creates or replaces a rule.
func (b ruleBook) put(id string, r autoscaling.Rule) error {
	return b.Do(func(tx *fsm.Tx) (err error) {
		if tx.Rule(b.Group("web").UID, id) == nil {
			_, err = b.Ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{Parent: ruleBookGroup, NewMeta: control.NewMeta{ID: id}, Record: r})
		} else {
			_, err = b.Ops.UpdateRule(tx, control.UpdateChildRequest[autoscaling.Rule]{Name: control.ChildName{Namespace: "default", Group: "web", ID: id}, Record: r})
		}
		return err
	})
}

func (b ruleBook) alarm(rules ...string) error {
	a := autoscaling.DefaultAlarmTask()
	a.Metric.Name, a.Comparison, a.Rules = "m", autoscaling.GreaterThan, rules
	return b.Do(func(tx *fsm.Tx) error {
		_, err := b.Ops.CreateAlarmTask(tx, control.CreateChildRequest[autoscaling.AlarmTask]{Parent: ruleBookGroup, NewMeta: control.NewMeta{ID: "a"}, Record: a})
		return err
	})
}

func (b ruleBook) schedule(rule string) error {
	s := autoscaling.DefaultScheduledTask()
	s.Cron, s.Rule = "@daily", rule
	return b.Do(func(tx *fsm.Tx) error {
		_, err := b.Ops.CreateScheduledTask(tx, control.CreateChildRequest[autoscaling.ScheduledTask]{Parent: ruleBookGroup, NewMeta: control.NewMeta{ID: "s"}, Record: s})
		return err
	})
}

func bookSimple() autoscaling.Rule {
	return autoscaling.Rule{Simple: &autoscaling.SimpleRule{AdjustmentType: autoscaling.ChangeInCapacity, Adjustment: 1}}
}

func bookStep() autoscaling.Rule {
	steps := []autoscaling.RuleStep{{LowerBound: new(0.0), Adjustment: 1}}
	return autoscaling.Rule{Step: &autoscaling.StepRule{AdjustmentType: autoscaling.ChangeInCapacity, Steps: steps}}
}

func bookCPU(target float64) autoscaling.Rule {
	metric := autoscaling.Metric{Source: "provider", Name: autoscaling.MetricCPU, Statistic: autoscaling.StatisticAverage}
	return autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{Metric: metric, Target: target, Period: time.Second}}
}

func bookLoad(source string) autoscaling.Rule {
	metric := autoscaling.Metric{Source: source, Statistic: autoscaling.StatisticAverage}
	return autoscaling.Rule{Load: &autoscaling.LoadRule{Metric: metric, PerInstance: 1, Period: time.Second}}
}

func bookWindow() autoscaling.Rule {
	return autoscaling.Rule{Window: &autoscaling.WindowRule{Cron: "@daily", Duration: time.Hour, Capacity: 1}}
}

// wantRuleField checks that err is of the field, or nil if the field is empty.
func wantRuleField(t *testing.T, err error, field string) {
	t.Helper()
	if e, ok := errors.AsType[*autoscaling.Error](err); (err != nil || field != "") && (!ok || e.Field != field || field == "") {
		t.Errorf("got %v, want an error of field %q", err, field)
	}
}

func TestTheSourceOfARuleIsCheckedWhenItsMetricChanges(t *testing.T) {
	b := newRuleBook(100)
	wantRuleField(t, b.put("r", bookLoad("nowhere")), "load.metric.source")
	wantRuleField(t, b.put("r", bookLoad("prom")), "load.metric.query")
	r := bookLoad("queue")
	wantRuleField(t, b.put("r", r), "")
	delete(b.Platform.Sources, "queue")
	r.Disabled = true
	wantRuleField(t, b.put("r", r), "")
}

func TestACPUTargetAbove100NeedsInstancesWithoutAnAllotment(t *testing.T) {
	wantRuleField(t, newRuleBook(100).put("r", bookCPU(100)), "")
	wantRuleField(t, newRuleBook(100).put("r", bookCPU(101)), "target_tracking.target")
	wantRuleField(t, newRuleBook(0).put("r", bookCPU(101)), "")
}

func TestTasksNameOnlyRulesThatTheyCanExecute(t *testing.T) {
	b := newRuleBook(100)
	wantRuleField(t, errors.Join(b.put("simple", bookSimple()), b.put("step", bookStep()), b.put("cpu", bookCPU(80))), "")
	wantRuleField(t, b.alarm("step", "cpu"), "rules[1]")
	wantRuleField(t, b.schedule("cpu"), "rule")
	wantRuleField(t, b.schedule("step"), "rule")
	wantRuleField(t, errors.Join(b.alarm("step"), b.schedule("simple")), "")

	wantRuleField(t, b.put("step", bookCPU(80)), "target_tracking")
	wantRuleField(t, b.put("simple", bookWindow()), "window")
	wantRuleField(t, b.put("simple", bookStep()), "step")
	wantRuleField(t, b.put("step", bookSimple()), "")
}

func TestNoScaleInCountsTheRulesThatAct(t *testing.T) {
	onlyOut, observing := bookCPU(80), bookCPU(80)
	onlyOut.TargetTracking.DisableScaleIn, observing.Observes = true, true
	for name, c := range map[string]struct {
		rules []autoscaling.Rule
		want  bool
	}{
		"tracking":          {[]autoscaling.Rule{bookSimple(), bookCPU(80)}, false},
		"load":              {[]autoscaling.Rule{bookSimple(), bookLoad("queue")}, false},
		"window alone":      {[]autoscaling.Rule{bookWindow()}, false},
		"observing alone":   {[]autoscaling.Rule{observing}, false},
		"scale-in disabled": {[]autoscaling.Rule{onlyOut}, true},
		"observing":         {[]autoscaling.Rule{bookSimple(), observing}, true},
	} {
		b := newRuleBook(100)
		for n, r := range c.rules {
			wantRuleField(t, b.put(string(rune('a'+n)), r), "")
		}
		got := slices.ContainsFunc(b.Group("web").Conditions, func(c autoscaling.Condition) bool { return c.Type == autoscaling.ConditionNoScaleIn })
		if got != c.want {
			t.Errorf("%s: NO_SCALE_IN is %v", name, got)
		}
	}
}
