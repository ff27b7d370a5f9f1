package control

import (
	"reflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// checkRule checks a new or changed rule, with what it depends on.
func (o Operations) checkRule(tx *fsm.Tx, g *autoscaling.Group, rule, was *autoscaling.Rule) error {
	if err := autoscaling.ValidateRule(rule); err != nil {
		return err
	}
	hadObjective := was != nil && was.Latency() != nil
	if rule.Latency() != nil && !hadObjective {
		if err := o.checkNewLatencyRule(tx.Reader, g); err != nil {
			return err
		}
	}
	if was == nil {
		was = &autoscaling.Rule{}
	} else if err := checkTasksCanExecute(tx, g, rule); err != nil {
		return err
	}
	// Only what changed is checked: a rule whose source or configuration has changed under it can still be disabled.
	metric, _ := rule.Measures()
	before, _ := was.Measures()
	if metric != nil && !reflect.DeepEqual(metric, before) {
		if err := o.CheckMetricSources(tx.Reader, g, *metric); err != nil {
			return autoscaling.Within(kindField(rule), err)
		}
		if err := o.checkProviderMetric(tx.Reader, g, *metric); err != nil {
			return autoscaling.Within(kindField(rule), err)
		}
	}
	if l := rule.Load; l != nil && l.CountersID() != was.Load.CountersID() {
		return o.checkCounters(tx.Reader, g, l)
	}
	if t := rule.TargetTracking; t != nil && !reflect.DeepEqual(t, was.TargetTracking) {
		return checkCPUTarget(tx.Reader, g, t)
	}
	return nil
}

// checkCounters checks the counters of a load rule against its source, which has been checked.
func (o Operations) checkCounters(r fsm.Reader, g *autoscaling.Group, l *autoscaling.LoadRule) error {
	if l.Failed == "" {
		return nil
	}
	source, _ := o.sourceFor(r, g.Namespace, l.CounterSource())
	if autoscaling.HasNames(l.CounterSource()) || !source.TakesQueries {
		return autoscaling.FieldErrorf("load.failed",
			"the metric source %q takes no queries: counters need one that does, such as Redis or Prometheus", l.CounterSource())
	}
	if source.CheckQuery == nil {
		return nil
	}
	if err := source.CheckQuery(l.Failed); err != nil {
		return autoscaling.FieldErrorf("load.failed", "%v", err)
	}
	if err := source.CheckQuery(l.Ended); err != nil {
		return autoscaling.FieldErrorf("load.ended", "%v", err)
	}
	return nil
}

// kindField returns the field of the API that has the rule's settings.
func kindField(r *autoscaling.Rule) string {
	switch {
	case r.Step != nil:
		return "step"
	case r.Latency() != nil:
		return "latency"
	case r.TargetTracking != nil:
		return "target_tracking"
	case r.Load != nil:
		return "load"
	case r.Window != nil:
		return "window"
	}
	return "simple"
}

// checkCPUTarget refuses a target that instances with an allotment can never reach.
func checkCPUTarget(r fsm.Reader, g *autoscaling.Group, t *autoscaling.TrackingRule) error {
	isCPU := t.Metric.Source == autoscaling.MetricSourceProvider && t.Metric.Name == autoscaling.MetricCPU
	if !isCPU || t.Ceiling != 0 || t.Target <= 100 {
		return nil
	}
	if v, missing := assess.ResolveConfiguration(r, g); missing == nil && v.Template.CPUMillis == 0 {
		return nil
	}
	return autoscaling.FieldErrorf("target_tracking.target",
		"%v is above the ceiling 100, at which %s of instances with cpu_millis saturates", t.Target, autoscaling.MetricCPU)
}

// checkTasksCanExecute refuses a change to a kind that a task which names the rule cannot execute.
func checkTasksCanExecute(tx *fsm.Tx, g *autoscaling.Group, rule *autoscaling.Rule) error {
	task := ""
	switch {
	case rule.IsContinuous():
		task = taskExecuting(tx, g.UID, rule.ID)
	case rule.Step != nil:
		task = scheduleExecuting(tx, g.UID, rule.ID)
	}
	if task == "" {
		return nil
	}
	return autoscaling.FieldErrorf(kindField(rule),
		"%s executes rule %s, and cannot execute a %s rule: change or delete the task first", task, rule.ID, kindField(rule))
}

// checkExecutable refuses a continuous rule in the field of a task.
func checkExecutable(field string, rule *autoscaling.Rule) error {
	if rule.IsContinuous() {
		return autoscaling.FieldErrorf(field, "rule %s is a %s rule, which acts by itself and cannot be executed", rule.ID, kindField(rule))
	}
	return nil
}

// checkSchedulable refuses a rule that a scheduled task cannot execute.
func checkSchedulable(rule *autoscaling.Rule) error {
	if rule.Step != nil {
		return autoscaling.FieldErrorf("rule", "rule %s is a step rule, which needs the value of a metric: use a simple rule", rule.ID)
	}
	return checkExecutable("rule", rule)
}
