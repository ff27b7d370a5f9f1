package scheduler

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

// alarms evaluates the alarm tasks of all groups on the samples in memory: at every
// AlarmInterval, and as samples arrive. It writes only changes of an alarm's state and
// requests that are due again.
type alarms struct {
	t *term

	mu     sync.Mutex
	groups map[autoscaling.UID]*alarmPace // those with an enabled alarm
}

const (
	// maxAlarmsAtOnce bounds the alarms reported in one function of the writer.
	maxAlarmsAtOnce = 100
	// arrivalPause is how long samples are collected before alarms are evaluated on them.
	arrivalPause = 10 * time.Millisecond
)

func newAlarms(t *term) *alarms {
	return &alarms{t: t, groups: map[autoscaling.UID]*alarmPace{}}
}

// note remembers whether a group has alarms to evaluate. It is called when the group has changed.
func (a *alarms) note(v fsm.View, group autoscaling.UID) {
	var sources []string
	for alarm := range v.AlarmTasks(group) {
		if alarm.Disabled {
			continue
		}
		for input := range alarm.Metric.Reads() {
			sources = append(sources, input.Source)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	pace := a.groups[group]
	switch {
	case len(sources) == 0:
		delete(a.groups, group)
		return
	case pace == nil:
		pace = &alarmPace{}
		a.groups[group] = pace
	}
	pace.sources, pace.rests = sources, false
}

func (a *alarms) run(ctx context.Context) {
	arrivals := a.t.Samples.Arrivals()
	defer arrivals.Close()
	tick := time.NewTicker(a.t.Limits.AlarmInterval)
	defer tick.Stop()
	for {
		var groups []autoscaling.UID
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			a.sampleSizes()
			groups = a.due()
		case <-arrivals.Ready:
			_ = providers.Pause(ctx, arrivalPause)
			taken := arrivals.Take()
			a.t.rules.arrived(taken) // the store has one collection of arrivals
			groups = a.arrived(taken)
		}
		due := a.evaluate(groups)
		for len(due) > 0 && ctx.Err() == nil {
			n := min(len(due), maxAlarmsAtOnce)
			a.write(ctx, due[:n])
			due = due[n:]
		}
	}
}

// watched returns the groups with an enabled alarm.
func (a *alarms) watched() []autoscaling.UID {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Keys(a.groups))
}

// due returns the groups whose alarms are evaluated at a tick.
func (a *alarms) due() (groups []autoscaling.UID) {
	now := time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	for group, pace := range a.groups {
		if pace.tick(now, a.t.Limits.AlarmInterval) {
			groups = append(groups, group)
		}
	}
	return groups
}

// arrived returns the groups whose alarms are evaluated because samples arrived that they compare.
func (a *alarms) arrived(arrivals []metrics.Arrival) (groups []autoscaling.UID) {
	now := time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, arrival := range arrivals {
		pace := a.groups[arrival.Group]
		if pace != nil && slices.Contains(pace.sources, arrival.Source) && pace.arrive(now, a.t.Limits.AlarmInterval) {
			groups = append(groups, arrival.Group)
		}
	}
	return groups
}

// evaluate evaluates the groups' alarms and returns the reports to write, in order.
func (a *alarms) evaluate(groups []autoscaling.UID) []control.AlarmReport {
	due, again := plan.EvaluateAlarms(a.t.State.View().Reader, groups, a.t.Now(), a.t.alarmInputs(), a.t.rules.floor)
	for _, group := range again {
		a.keepLooking(group)
	}
	return due
}

// keepLooking makes the next tick evaluate the group's alarms although nothing has changed.
func (a *alarms) keepLooking(group autoscaling.UID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if pace := a.groups[group]; pace != nil {
		pace.rests = false
	}
}

// write writes reports together. If that fails, it writes each on its own.
func (a *alarms) write(ctx context.Context, reports []control.AlarmReport) {
	err := a.t.do(ctx, func(tx *fsm.Tx, o control.Operations) error {
		for _, r := range reports {
			if err := o.ReportAlarm(tx, r); err != nil {
				return err
			}
		}
		return nil
	})
	switch {
	case err == nil || ctx.Err() != nil || lost(err):
	case len(reports) == 1:
		a.t.complain("alarm not reported", err)
		group, message := reports[0].Group, note.AlarmFails(reports[0].ID, err)
		a.t.post(func(context.Context) {
			a.t.group(group).degraded = true
			a.t.reporter.report(fact{apply: reportDegraded(group, message)})
		})
	default:
		for _, r := range reports {
			a.write(ctx, []control.AlarmReport{r})
		}
	}
}
