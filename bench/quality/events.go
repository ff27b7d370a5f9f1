package main

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/simulate"
)

const stepsPerDay = hoursPerDay * stepsPerHour

// scene is a workload, and the predictive rule as a policy whose metric can be wrong.
type scene struct {
	simulate.Workload
	cpu  bool // else the metric is pushed
	zone string
	// The metric shows stuck from step stuckFrom until stuckTo. If it lags, it is the mean of a minute, one step late.
	stuck              float64
	stuckFrom, stuckTo int
	lags               bool

	scaler *scaling.Scaler
	values []float64
}

// sceneOf returns a scene whose load is low, or high at the times that isHigh chooses.
func sceneOf(start time.Time, days int, launch time.Duration, low, high float64, isHigh func(time.Time) bool) scene {
	w := simulate.Workload{Start: autoscaling.TimeOf(start), Step: simulate.DefaultStep}
	w.LaunchSteps, w.Load = int(launch/w.Step), slices.Repeat([]float64{low}, days*stepsPerDay)
	for k := range w.Load {
		if isHigh(start.Add(time.Duration(k) * w.Step)) {
			w.Load[k] = high
		}
	}
	return scene{Workload: w, zone: start.Location().String()}
}

func (s scene) stuckAt(value float64, from, steps int) scene {
	s.stuck, s.stuckFrom, s.stuckTo = value, from, from+steps
	return s
}

// withOutage leaves a tenth of the load between two steps.
func (s scene) withOutage(from, to int) scene {
	s.Load = slices.Clone(s.Load)
	for k := from; k < to; k++ {
		s.Load[k] /= 10
	}
	return s
}

// run scores some steps of a rule with the target 80.
func (s scene) run(from, steps int) simulate.Result {
	rules := trackingCandidate(s.cpu, 80).Rules
	rules[0].TargetTracking.TimeZone = s.zone
	if !s.cpu {
		rules[0].TargetTracking.Metric.Source = autoscaling.MetricSourcePush
	}
	s.scaler, s.values = scaling.NewScaler(s.Start), make([]float64, from+steps)
	s.scaler.SetRules(rules)
	s.Load, s.SkipSteps = s.Load[:from+steps], from
	return s.Replay(max(s.InitialSize(), minSize), s)
}

// Decide implements simulate.Policy.
func (s scene) Decide(k int, load float64, f *simulate.Fleet) {
	s.values[k] = 100 * load / float64(f.Serving)
	seen := scaling.Observation{Value: s.values[k], Serving: float64(f.Serving), Known: true}
	switch {
	case k >= s.stuckFrom && k < s.stuckTo:
		seen.Value = s.stuck
	case s.lags && k >= 4:
		seen.Value = (s.values[k-1] + s.values[k-2] + s.values[k-3] + s.values[k-4]) / 4
	case s.cpu:
		seen.Value = min(seen.Value, 100)
	}
	launch := time.Duration(s.LaunchSteps) * s.Step
	fleet := scaling.Fleet{Desired: f.Desired, Min: minSize, Max: 40, LaunchTime: launch, HasAllotment: s.cpu}
	f.Resize(s.scaler.Step(f.Now, fleet, func(*autoscaling.Rule) scaling.Observation { return seen }), 0, 0)
}

// event is the bar for a run with an event, beside the measure of the same run without it.
type event struct {
	bar
	without float64
}

// addEvent keeps the case of each event that is closest to its limit, or furthest beyond it.
func (m *measurements) addEvent(name string, without, with, most float64) {
	e := event{bar{name, with, most}, without}
	switch n := slices.IndexFunc(m.events, func(other event) bool { return other.name == name }); {
	case n < 0:
		m.events = append(m.events, e)
	case with-most > m.events[n].measured-m.events[n].most:
		m.events[n] = e
	}
}

func (m *measurements) measureEvents() error {
	for _, launch := range []time.Duration{30 * time.Second, usualLaunchTime} {
		options := modelOptions(launch)
		options.Peak = 8
		for _, t := range m.traces {
			w, err := simulate.NewWorkload(t.Trace, options, simulate.DefaultStep)
			if err != nil {
				return err
			}
			if len(w.Load) >= 10*stepsPerDay {
				m.measureIncidents(w)
			}
		}
		m.measureWrongMetrics(launch)
	}
	return m.measureSummerTime()
}

// measureIncidents disturbs a trace at the highest load of its eighth day. The next day starts half an hour later.
func (m *measurements) measureIncidents(w *simulate.Workload) {
	eighth := w.Load[7*stepsPerDay:][:stepsPerDay]
	at := 7*stepsPerDay + slices.Index(eighth, slices.Max(eighth))
	cost := func(s scene) float64 { return s.run(at+stepsPerHour/2, stepsPerDay).InstanceHours }
	overload := func(s scene) float64 { return s.run(at+3*stepsPerMinute, 10*stepsPerMinute).OverloadedMinutes }
	pushed, cpu := scene{Workload: *w}, scene{Workload: *w, cpu: true}
	m.addEvent("one absurd sample: cost of the next day", 1, cost(pushed.stuckAt(1e6, at, 1))/cost(pushed), 1.05)
	m.addEvent("CPU stuck for 20m: cost of the next day", 1, cost(cpu.stuckAt(100, at, stepsPerHour/3))/cost(cpu), 1.05)
	usual := overload(cpu)
	m.addEvent("no load for 3m: minutes overloaded after", usual, overload(cpu.stuckAt(0, at, 3*stepsPerMinute)), usual)
	for _, minutes := range []int{10, 30, 55} {
		end := at + minutes*stepsPerMinute
		unserved := func(s scene) float64 { return s.run(end, stepsPerHour/4).UnservedPercent }
		m.addEvent("a tenth of the load for 10 to 55m: % unserved after", unserved(cpu), unserved(cpu.withOutage(at, end)), 1)
	}
}

// measureWrongMetrics has the metrics that do not fall when instances are added, or fall late.
func (m *measurements) measureWrongMetrics(launch time.Duration) {
	start := time.Date(2030, time.January, 7, 0, 0, 0, 0, time.UTC)
	size := func(s scene) float64 { return float64(s.run(0, stepsPerDay/2).MaxSize) }
	flat := sceneOf(start, 1, launch, 1.4, 1.4, start.Before)
	m.addEvent("a constant metric, from 2: largest size", size(flat), size(flat.stuckAt(70, 0, stepsPerDay)), 3)
	for _, age := range []time.Duration{7 * time.Minute, 3 * time.Hour} {
		doubled := sceneOf(start, 1, launch, 3, 6, start.Add(age).Before)
		lagging := scene{Workload: doubled.Workload, lags: true}
		m.addEvent("a lagging mean, load doubles to need 8: largest size", size(doubled), size(lagging), 12)
	}
}

// measureSummerTime compares the week after the clocks of Berlin change with an ordinary one.
func (m *measurements) measureSummerTime() error {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		return err
	}
	isOfficeHour := func(t time.Time) bool { return t.Hour() >= 8 && t.Hour() < 17 }
	thirdWeek := func(month time.Month) simulate.Result {
		start := time.Date(2026, month, 15, 0, 0, 0, 0, berlin)
		return sceneOf(start, 21, 5*time.Minute, 3, 20, isOfficeHour).run(14*stepsPerDay, 7*stepsPerDay)
	}
	usual, with := thirdWeek(time.February), thirdWeek(time.March)
	m.addEvent("summer time: minutes overloaded", usual.OverloadedMinutes, with.OverloadedMinutes, 0)
	m.addEvent("summer time: cost of the week", 1, with.InstanceHours/usual.InstanceHours, 1.01)
	return nil
}
