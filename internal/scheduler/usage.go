package scheduler

import (
	"context"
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
	// maxUsagePause keeps the loads of instances known, which the store forgets after a minute.
	maxUsagePause = 30 * time.Second
	// maxUsageOverlap is the longest average that may begin before the term.
	maxUsageOverlap = 20 * time.Second
	// shownUsageShare bounds the time for measuring groups whose usage is only shown, not acted
	// on: a two hundredth. It is still measured once a minute, the store's coarse resolution.
	shownUsageShare    = 200
	maxShownUsagePause = time.Minute
)

// measure reads the resource usage of machines from the compute providers. It stores the
// usage of instances in service that have warmed up as samples of their groups, and the means that
// rules read. With many instances it measures less often, so that storing the samples takes at most a twentieth
// of the time.
func (t *term) measure(ctx context.Context) {
	var next time.Time // when all groups are measured again
	pace, means, calls := newUsagePace(t.Limits.UsageInterval), groupMeans{}, usageCalls{}
	histories := memoryHistories{}
	hosts := hostHistories{}
	// The first round waits a moment for the first listing, which shows the hosts that respond.
	for pause := t.Limits.UsageInterval / 100; providers.Pause(ctx, pause) == nil; {
		began := time.Now()
		all := !began.Before(next)
		groups, asking := t.measured(all), time.Duration(0)
		for name, o := range t.observed {
			_, hasCloudMeter := o.compute.(providers.Sampler)
			if hasCloudMeter || len(groups) == 0 && !t.State.View().MeasuresMemory(name) {
				continue
			}
			asked := time.Now()
			usages := t.usages(ctx, name, calls)
			asking += time.Since(asked)
			t.reporter.all(histories.follow(t.State.View(), usages, t.Progress, t.Now()))
			t.reporter.all(hosts.follow(t.State.View(), usages, t.Now()))
			t.storeUsages(usages, groups, pace, means)
		}
		means.forget(t.Now())
		if all {
			histories.forget(t.State.View())
		}
		for _, g := range groups {
			if pace.opening() && t.State.View().Counts(g.uid).ByState[autoscaling.InService] > 0 {
				pace.expect(g.uid)
			}
		}
		storing := time.Since(began) - asking
		pause = pace.pause(storing)
		if all && !pace.opening() {
			next = began.Add(min(shownUsageShare*storing, maxShownUsagePause))
		}
	}
}

// measuredGroup is a group whose instances' usage is stored.
type measuredGroup struct {
	uid  autoscaling.UID
	load bool // it chooses victims by load
	// tracked has a bit for each of usageMetrics that a continuous rule of the group reads.
	tracked uint8
}

// measured returns the groups that act on usage, or all groups.
func (t *term) measured(all bool) (groups []measuredGroup) {
	view := t.State.View()
	read := t.usageReaders.read(view)
	for g := range view.LiveGroups() {
		load := slices.Contains(g.TerminationPolicies, autoscaling.TerminateLeastBusy)
		if tracked := trackedUsage(read[g.UID]); all || load || len(read[g.UID].all) > 0 {
			groups = append(groups, measuredGroup{g.UID, load, tracked})
		}
	}
	return groups
}

// storeUsages stores what the groups' instances in service use, one group after the other: there may
// be a million instances.
func (t *term) storeUsages(usages *usageReading, groups []measuredGroup, pace *usagePace, means groupMeans) {
	if pace.opening() { // a first reading has no rates, and must not count as a group's sample
		maps.DeleteFunc(usages.instances, func(_ string, u *providers.Usage) bool { return u.CPUPercent < 0 })
	}
	if len(usages.instances) == 0 {
		return
	}
	view := t.State.View()
	var memory usageSamples
	for _, g := range groups {
		if !pace.due(g.uid) {
			continue
		}
		samples := t.samples(view, usages, g, &memory)
		if g.tracked != 0 {
			samples = means.add(samples, t.State.View(), usages, g, t.Now())
		}
		if len(samples) == 0 {
			continue
		}
		pace.record(g.uid)
		if err := t.Measured(g.uid, autoscaling.MetricSourceProvider, samples); err != nil {
			t.log.Debug("usage not kept", "group", g.uid, "error", err)
		}
	}
}

// usageSamples is the memory for the samples of one group after the other.
type usageSamples struct {
	byMetric [len(usageMetrics)][]metrics.Sample
	all      []metrics.Sample
}

// join returns the samples, which are valid until the next call, and empties byMetric. One metric follows
// the other, since that takes less time to store and to send to other nodes.
func (s *usageSamples) join() []metrics.Sample {
	s.all = s.all[:0]
	for n, samples := range s.byMetric {
		s.all, s.byMetric[n] = append(s.all, samples...), samples[:0]
	}
	return s.all
}

// samples returns the usage of the group's instances that have warmed up. It stores the load of all
// that are in service, if the group needs it.
func (t *term) samples(v fsm.View, usages *usageReading, g measuredGroup, in *usageSamples) []metrics.Sample {
	now, doubt := t.Now(), metrics.NoDoubt
	for i := range v.Instances(g.uid) {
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
		if g.load && u.CPUPercent >= 0 {
			t.Samples.SetLoad(i.ID, u.CPUPercent, now)
		}
		if now < i.WarmUntil {
			continue
		}
		for n, m := range usageMetrics {
			if value := m.of(*u); value >= 0 && !math.IsInf(value, 1) {
				in.byMetric[n] = append(in.byMetric[n], metrics.Sample{Metric: m.name, Instance: i.ID, Value: value, Time: now})
			}
		}
	}
	all := in.join()
	for n := range all {
		all[n].Doubt = doubt
	}
	return all
}

// usageMetrics are the metrics that the usage of a machine is stored as. A value below 0 is unknown.
var usageMetrics = [...]struct {
	name string
	of   func(providers.Usage) float64
}{
	{autoscaling.MetricCPU, func(u providers.Usage) float64 { return rounded(u.CPUPercent) }},
	{autoscaling.MetricMemory, func(u providers.Usage) float64 { return rounded(u.MemoryPercent) }},
	{autoscaling.MetricNetworkIn, func(u providers.Usage) float64 { return short(u.NetworkIn) }},
	{autoscaling.MetricNetworkOut, func(u providers.Usage) float64 { return short(u.NetworkOut) }},
	{autoscaling.MetricCPUPressure, func(u providers.Usage) float64 { return rounded(waitOf(u).Percent) }},
	{autoscaling.MetricCPUThrottled, func(u providers.Usage) float64 { return rounded(waitOf(u).ThrottledPercent) }},
}

func waitOf(u providers.Usage) providers.CPUWait {
	if u.CPUWait == nil {
		return providers.CPUWait{Percent: -1, ThrottledPercent: -1}
	}
	return *u.CPUWait
}

// rounded returns a percentage as a multiple of 1/16, which takes three bytes on the way to other nodes instead of nine.
func rounded(percent float64) float64 { return math.Round(16*percent) / 16 }

// short returns a value that takes five bytes on the way to other nodes instead of nine.
func short(value float64) float64 { return float64(float32(value)) }
