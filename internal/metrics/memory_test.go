package metrics

import (
	"fmt"
	"iter"
	"math"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
)

var cpu = autoscaling.Metric{Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPU}

// measure stores the usage of a hundred instances of the group.
func measure(t testing.TB, s *Store, group autoscaling.UID) {
	t.Helper()
	batch := make([]Sample, 100)
	for n := range batch {
		batch[n] = Sample{Metric: cpu.Name, Value: float64(n + 1)}
	}
	if _, err := s.PutMeasured(group, cpu.Source, batch); err != nil {
		t.Fatal(err)
	}
}

func liveHeap() int {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func windowOf(period time.Duration, periods int32, until autoscaling.Time) Window {
	return Window{Metric: cpu, Period: period, Periods: periods, Until: until}
}

func isWhole(points []autoscaling.Datapoint) bool {
	return !slices.ContainsFunc(points, func(p autoscaling.Datapoint) bool { return p.Partial || !p.Present })
}

func TestHistoryOfManyGroupsStaysWithinItsMemory(t *testing.T) {
	const groups, minutes = 40, 240
	before := liveHeap()
	s, c := newTestStore()
	s.maxBytes = 512 << 10
	for minute := range minutes {
		c.now = at(60 * minute)
		for g := range groups {
			measure(t, s, autoscaling.UID(fmt.Sprint(g)))
		}
	}
	if taken := liveHeap() - before; taken > s.maxBytes*3/2 {
		t.Errorf("the store takes %d KiB, want about %d", taken>>10, s.maxBytes>>10)
	}
	if points := s.Datapoints("0", windowOf(time.Minute, 30, c.now)); !isWhole(points) {
		t.Errorf("the last half hour fits, but is not whole: %+v", points)
	}
	s.Forget(func(autoscaling.UID) bool { return false })
	if s.bytes.Load() != 0 || s.series != 0 {
		t.Errorf("%d bytes of %d series are left", s.bytes.Load(), s.series)
	}
}

func TestFullStoreKeepsWhatAlarmsCompare(t *testing.T) {
	for _, w := range []Window{windowOf(10*time.Second, 60, 0), windowOf(time.Minute, 10, 0), windowOf(10*time.Minute, 6, 0)} {
		full, c := newTestStore()
		full.maxBytes = 1
		full.alarms = func(group autoscaling.UID) iter.Seq[*autoscaling.AlarmTask] {
			alarms := []*autoscaling.AlarmTask{{Metric: autoscaling.Metric{Source: cpu.Source, Name: "other"}, Period: 24 * time.Hour}}
			if group == "watched" {
				alarms = append(alarms, &autoscaling.AlarmTask{Metric: cpu, Period: w.Period, EvaluationPeriods: w.Periods})
			}
			return slices.Values(alarms)
		}
		roomy := NewStore(full.now, nil)
		roomy.Listen(full.since)
		for second := 0; second < 75*60; second += 7 {
			c.now = at(second)
			w.Until = c.now
			measure(t, roomy, "watched")
			measure(t, full, "watched")
			measure(t, full, "other")
			if got, want := full.Datapoints("watched", w), roomy.Datapoints("watched", w); !slices.Equal(got, want) {
				t.Fatalf("%d periods of %s after %d s: got %+v, want %+v", w.Periods, w.Period, second, got, want)
			}
		}
		if full.groups["other"].series[keyOf(cpu)].coarse.from == 0 {
			t.Error("a series without an alarm was not shortened")
		}
	}
}

// An alarm that is created later must not take dropped samples for missing data.
func TestDroppedPeriodsArePartial(t *testing.T) {
	s, c := newTestStore()
	s.maxBytes = 1
	for second := 0; second <= 3600; second += 10 {
		c.now = at(second)
		measure(t, s, "g")
	}
	for _, w := range []Window{windowOf(10*time.Second, 30, c.now), windowOf(time.Minute, 30, c.now)} {
		points := s.Datapoints("g", w)
		if !points[0].Partial || points[0].Present {
			t.Errorf("periods of %s: the oldest is %+v, want it partial and absent", w.Period, points[0])
		}
		if !isWhole(points[len(points)-5:]) {
			t.Errorf("periods of %s: the newest are %+v, want them whole", w.Period, points[len(points)-5:])
		}
	}
	if points := s.Datapoints("g", windowOf(90*time.Second, 1, c.now)); !points[0].Partial {
		t.Errorf("minutes stand in for a period of 90 s: %+v", points)
	}
	if points := s.Datapoints("g", windowOf(time.Minute, leastMinutes, c.now)); !isWhole(points) {
		t.Errorf("the minutes do not stand in for the dropped seconds: %+v", points)
	}
}

func TestPackedSamplesKeepTheirStatisticsInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newSeries().fine
		var values []float64
		for range rapid.IntRange(1, 8).Draw(t, "runs") {
			second := rapid.Int64Range(1, 4).Draw(t, "second")
			first := rapid.IntRange(-200, 200).Draw(t, "first")
			for n := range rapid.IntRange(1, 3*exactValues).Draw(t, "count") {
				values = append(values, float64(first+n))
				l.add(second, float64(first+n), 0)
			}
		}
		slices.Sort(values)
		all, size := l.between(0, 5), 0
		for i := range all {
			size += all[i].size()
		}
		if all.count() != int64(len(values)) || l.size != size {
			t.Fatalf("%d samples in %d bytes, want %d in %d", all.count(), l.size, len(values), size)
		}
		low, high := all.statistic(autoscaling.StatisticMinimum), all.statistic(autoscaling.StatisticMaximum)
		if low != values[0] || high != values[len(values)-1] {
			t.Fatalf("from %v to %v, want %v to %v", low, high, values[0], values[len(values)-1])
		}
		// A sketch may round the rank either way.
		rank := 0.9 * float64(len(values))
		low, high = values[max(0, int(rank)-1)], values[min(len(values)-1, int(math.Ceil(rank)))]
		const slack = 1.001 * sketchAccuracy
		if p90 := all.statistic(autoscaling.StatisticP90); p90 < low-slack*math.Abs(low) || p90 > high+slack*math.Abs(high) {
			t.Fatalf("P90 is %v, want %v to %v", p90, low, high)
		}
	})
}

func TestBucketSizeIsThatOfTheStruct(t *testing.T) {
	if size := reflect.TypeFor[bucket]().Size(); size > bucketSize {
		t.Errorf("a bucket takes %d bytes, and is counted as %d", size, bucketSize)
	}
}

func TestFullStoreKeepsTheInputsOfAFormula(t *testing.T) {
	s, c := newTestStore()
	s.maxBytes = 1
	formula := autoscaling.Metric{Formula: "a", Inputs: []autoscaling.MetricInput{{ID: "a", Source: cpu.Source, Name: cpu.Name}}}
	s.alarms = func(autoscaling.UID) iter.Seq[*autoscaling.AlarmTask] {
		return slices.Values([]*autoscaling.AlarmTask{{Metric: formula, Period: time.Minute, EvaluationPeriods: 30}})
	}
	for second := 0; second <= 3600; second += 10 {
		c.now = at(second)
		measure(t, s, "g")
	}
	if points := s.Datapoints("g", windowOf(time.Minute, 30, c.now)); !isWhole(points) {
		t.Errorf("got %+v", points)
	}
}
