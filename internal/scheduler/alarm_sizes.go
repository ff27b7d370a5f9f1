package scheduler

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/metrics"
)

// sampleSizes stores one sample of each size (desired, in_service, pending, min or max of a group) that the formula of an
// enabled alarm reads. An alarm compares past periods, and reads them from the store of samples, so the present value in the
// state is not enough. The loop of the alarms calls it on each tick.
func (a *alarms) sampleSizes() {
	type series struct {
		group autoscaling.UID
		name  string
	}
	isTaken := map[series]bool{}
	view := a.t.State.View()
	for g, alarm := range plan.EnabledAlarms(view.Reader, a.reading(autoscaling.MetricSourceGroup)) {
		for input := range alarm.Metric.Reads() {
			owner := assess.InputGroup(view.Reader, g, input)
			if !input.IsSize() || owner == nil || isTaken[series{owner.UID, input.Name}] {
				continue
			}
			isTaken[series{owner.UID, input.Name}] = true
			size := view.Sizes(owner)[slices.Index(autoscaling.SizeMetrics, input.Name)]
			batch := []metrics.Sample{{Metric: input.Name, Value: float64(size), Time: a.t.Now()}}
			if err := a.t.Measured(owner.UID, autoscaling.MetricSourceGroup, batch); err != nil {
				a.t.log.Debug("size not kept", "group", owner.UID, "error", err)
			}
		}
	}
}

// reading returns the groups with an enabled alarm that reads the source.
func (a *alarms) reading(source string) (groups []autoscaling.UID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for group, pace := range a.groups {
		if slices.Contains(pace.sources, source) {
			groups = append(groups, group)
		}
	}
	return groups
}
