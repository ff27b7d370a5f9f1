package scheduler

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

const (
	// A usage is an average since the previous measurement. If the capacity in service has changed by more than resizeShare
	// since, the usage times the new capacity is not the load, and the measurement is left out.
	resizeShare = 0.1
	// maxResizeWait is for how long measurements are left out. Later ones count as lower bounds.
	maxResizeWait = 5 * time.Second
	// meansKept is how long the previous measurement of a group is remembered.
	meansKept = 5 * time.Minute
)

// groupMeans computes what continuous rules read of the usage of instances: one mean for each measurement of a group.
type groupMeans map[autoscaling.UID]previousMean

type previousMean struct {
	serving int32            // the capacity at the previous measurement
	stored  autoscaling.Time // the newest measurement that was not left out
}

// trackedUsage returns measuredGroup.tracked.
func trackedUsage(read usageRead) (tracked uint8) {
	for n := range usageMetrics {
		if slices.Contains(read.byRules, usageMetrics[n].name) {
			tracked |= 1 << n
		}
	}
	return tracked
}

// add appends the means of the group's tracked metrics to samples.
func (p groupMeans) add(
	samples []metrics.Sample, v fsm.View, usages *usageReading, g measuredGroup, now autoscaling.Time,
) []metrics.Sample {
	first := len(samples)
	for n, m := range usageMetrics {
		if g.tracked&(1<<n) == 0 {
			continue
		}
		if mean, doubt, ok := meanUsage(v, usages, g.uid, m.of, now); ok {
			samples = append(samples, metrics.Sample{Metric: metrics.GroupMean(m.name), Value: mean, Time: now, Doubt: doubt})
		}
	}
	if len(samples) == first {
		return samples
	}
	before, serving := p[g.uid], v.Counts(g.uid).Serving
	if before.serving > 0 && math.Abs(float64(serving-before.serving)) > resizeShare*float64(before.serving) {
		if now < before.stored.Add(maxResizeWait) {
			p[g.uid] = previousMean{serving, before.stored}
			return samples[:first]
		}
		for n := first; n < len(samples); n++ { // at least the smaller capacity took load all the time
			samples[n].Value *= min(1, float64(before.serving)/float64(serving))
			samples[n].Doubt = metrics.Resized
		}
	}
	p[g.uid] = previousMean{serving, now}
	return samples
}

// forget drops the groups that are no longer measured.
func (p groupMeans) forget(now autoscaling.Time) {
	maps.DeleteFunc(p, func(_ autoscaling.UID, m previousMean) bool { return m.stored.Add(meansKept) < now })
}

// meanUsage returns the mean of a metric over the group's instances in service, by their weights. Those that warm up count
// only if no other one has a value, because starting is work too.
func meanUsage(
	v fsm.View, usages *usageReading, group autoscaling.UID, of func(providers.Usage) float64, now autoscaling.Time,
) (mean float64, doubt metrics.Doubt, ok bool) {
	var warm, warming struct{ sum, weights float64 }
	for i := range v.Instances(group) {
		if i.State != autoscaling.InService {
			continue
		}
		u := usages.instances[string(i.ID)]
		if u == nil {
			if usages.lacks(i) {
				doubt = metrics.Silent
			}
			continue
		}
		to := &warm
		if now < i.WarmUntil {
			to = &warming
		}
		if value := of(*u); value >= 0 && !math.IsInf(value, 1) {
			to.sum += value * float64(i.Capacity())
			to.weights += float64(i.Capacity())
		}
	}
	switch {
	case warm.weights > 0:
		return warm.sum / warm.weights, doubt, true
	case warming.weights > 0:
		return warming.sum / warming.weights, metrics.Warming, true
	}
	return 0, doubt, false
}
