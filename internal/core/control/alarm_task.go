package control

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

var alarmTasks = &childKind[autoscaling.AlarmTask]{
	plural: "alarm tasks", idField: "alarm_task_id", most: MaxChildren, quota: autoscaling.QuotaTasks,
	created: autoscaling.EventAlarmCreated, updated: autoscaling.EventAlarmUpdated, deleted: autoscaling.EventAlarmDeleted,
	identity: func(a *autoscaling.AlarmTask) (*autoscaling.Meta, *autoscaling.UID) { return &a.Meta, &a.Group },
	resource: autoscaling.AlarmTaskResource,
	get:      fsm.Reader.AlarmTask, all: fsm.Reader.AlarmTasks, put: (*fsm.Tx).PutAlarmTask, remove: (*fsm.Tx).DeleteAlarmTask,
}

// FindAlarmTask looks an alarm up by id or uid, with its group.
func FindAlarmTask(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.AlarmTask, error) {
	return alarmTasks.find(r, name)
}

// CreateAlarmTask creates an alarm, in state INSUFFICIENT_DATA.
func (o Operations) CreateAlarmTask(
	tx *fsm.Tx, req CreateChildRequest[autoscaling.AlarmTask],
) (*autoscaling.AlarmTask, error) {
	return alarmTasks.create(tx, req, o.checkAlarm)
}

// UpdateAlarmTask changes an alarm. A changed condition resets its state.
func (o Operations) UpdateAlarmTask(
	tx *fsm.Tx, req UpdateChildRequest[autoscaling.AlarmTask],
) (*autoscaling.AlarmTask, error) {
	return alarmTasks.update(o, tx, req, o.checkAlarm)
}

// EnableAlarmTask starts an alarm's evaluation. It does nothing if it is enabled.
func (o Operations) EnableAlarmTask(tx *fsm.Tx, req ChildRequest) (*autoscaling.AlarmTask, error) {
	return o.setAlarmDisabled(tx, req, false)
}

// DisableAlarmTask stops an alarm's evaluation.
func (o Operations) DisableAlarmTask(tx *fsm.Tx, req ChildRequest) (*autoscaling.AlarmTask, error) {
	return o.setAlarmDisabled(tx, req, true)
}

func (o Operations) setAlarmDisabled(tx *fsm.Tx, req ChildRequest, disabled bool) (*autoscaling.AlarmTask, error) {
	_, was, err := FindAlarmTask(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	next := *was
	next.Disabled = disabled
	return alarmTasks.update(o, tx, UpdateChildRequest[autoscaling.AlarmTask]{
		Name: req.Name, Etag: req.Etag, Record: next,
	}, o.checkAlarm)
}

// DeleteAlarmTask deletes an alarm.
func (o Operations) DeleteAlarmTask(tx *fsm.Tx, req ChildRequest) error {
	return alarmTasks.delete(tx, req, nil)
}

// checkAlarm completes and checks an alarm, with the rules and the metric source that
// it names. It keeps the alarm's state, or resets it if the condition changed.
func (o Operations) checkAlarm(tx *fsm.Tx, g *autoscaling.Group, a, was *autoscaling.AlarmTask) error {
	if a.DatapointsToAlarm == 0 {
		a.DatapointsToAlarm = a.EvaluationPeriods
	}
	ids := slices.Clone(a.Rules)
	for n, id := range a.Rules {
		_, r, err := FindRule(tx.Reader, ChildName{g.Namespace, g.ID, id})
		if err != nil {
			return err
		}
		if err := checkExecutable(fmt.Sprintf("rules[%d]", n), r); err != nil {
			return err
		}
		ids[n] = r.ID
	}
	a.Rules = ids
	if err := autoscaling.ValidateAlarm(a); err != nil {
		return err
	}
	// The first release accepted any name for the source provider.
	if m := a.Metric; m.Source != autoscaling.MetricSourceProvider && (was == nil || conditionChanged(a, was)) {
		if err := autoscaling.CheckMeasured("metric.name", m.Source, m.Name); err != nil {
			return err
		}
	}
	if err := o.CheckMetricSources(tx.Reader, g, a.Metric); err != nil {
		return err
	}
	if was == nil || !reflect.DeepEqual(a.Metric, was.Metric) {
		if err := o.checkProviderMetric(tx.Reader, g, a.Metric); err != nil {
			return err
		}
	}
	switch {
	case was != nil && a.Disabled && !was.Disabled:
		resetAlarm(tx, a, note.AlarmNotEnabled())
	case was == nil || a.Disabled != was.Disabled || conditionChanged(a, was):
		resetAlarm(tx, a, note.AlarmNotEvaluated())
	default:
		a.State, a.StateReason, a.StateTime, a.RequestTime = was.State, was.StateReason, was.StateTime, was.RequestTime
		a.Blind = was.Blind
	}
	return nil
}

// CheckMetricSources checks the source of a valid metric of the group, or those of its inputs.
func (o Operations) CheckMetricSources(r fsm.Reader, g *autoscaling.Group, m autoscaling.Metric) error {
	if !m.HasFormula() {
		return o.checkMetricSource(r, g, m)
	}
	for _, input := range m.Inputs {
		if !input.IsPolled() {
			continue
		}
		if err := o.checkMetricSource(r, g, input.Metric()); err != nil {
			return input.Locate(err)
		}
	}
	return nil
}

// checkMetricSource refuses a source that the cluster does not have or keeps for another namespace, and a query that
// it does not take.
func (o Operations) checkMetricSource(r fsm.Reader, g *autoscaling.Group, m autoscaling.Metric) error {
	if autoscaling.HasNames(m.Source) {
		return nil
	}
	switch source, reader := o.sourceFor(r, g.Namespace, m.Source); {
	case !source.Exists:
		return autoscaling.FieldErrorf("metric.source", "metric source %q does not exist", m.Source)
	case reader != "" && reader != g.Namespace:
		return autoscaling.FieldErrorf("metric.source", "metric source %q reads a service of another namespace than %s: "+
			"add a source for this one, or set `shared: true` in the nodes' settings of the source", m.Source, g.Namespace)
	case m.Name != "" || m.Namespace != "" || len(m.Dimensions) > 0:
		return autoscaling.FieldErrorf("metric.name", "must be empty, as well as namespace and dimensions: "+
			"the configuration of the metric source %q, or a query, says what it measures", m.Source)
	case source.TakesQueries && m.Query == "":
		return autoscaling.FieldErrorf("metric.query", "is required for the metric source %q", m.Source)
	case !source.TakesQueries && m.Query != "":
		return autoscaling.FieldErrorf("metric.query", "must be empty: the metric source %q has one value", m.Source)
	case source.CheckQuery != nil:
		if err := source.CheckQuery(m.Query); err != nil {
			return autoscaling.FieldErrorf("metric.query", "%v", err)
		}
	}
	return nil
}

func conditionChanged(a, b *autoscaling.AlarmTask) bool {
	return !reflect.DeepEqual(a.Metric, b.Metric) || a.Period != b.Period || a.Comparison != b.Comparison ||
		a.Threshold != b.Threshold ||
		a.EvaluationPeriods != b.EvaluationPeriods || a.DatapointsToAlarm != b.DatapointsToAlarm
}

// resetAlarm forgets what the alarm's evaluations found.
func resetAlarm(tx *fsm.Tx, a *autoscaling.AlarmTask, reason note.Note) {
	a.State, a.StateReason, a.StateTime, a.RequestTime = autoscaling.AlarmInsufficientData, reason, tx.Now(), 0
	a.Blind = true
}
