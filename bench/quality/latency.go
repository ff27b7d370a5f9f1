package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

const (
	serviceTime, objective = 100 * time.Millisecond, 500 * time.Millisecond
	allowedSlowMinutes     = 1 // percent
)

var (
	workerCounts = []int{1, 2, 4}
	tuningTraces = []string{"taxi", "smooth", "choppy"}
)

// latencyOutcome compares the latency rule with the cheapest fixed target that has allowedSlowMinutes.
type latencyOutcome struct {
	trace      string
	workers    int
	cost, slow float64
}

// slowDatabase has the sizes of a group around half an hour in which every request is slow.
type slowDatabase struct{ before, largest, after int32 }

func latencyCandidate() simulate.Candidate {
	c := trackingCandidate(false, 0)
	c.Rules[0].TargetTracking = autoscaling.NewLatencyRule(objective)
	return c
}

func queueOptions(workers int) simulate.Options {
	return simulate.Options{Peak: 6, LaunchTime: 30 * time.Second, Skip: 24 * time.Hour, Queue: simulate.QueueOptions{
		ServiceTime: serviceTime, Workers: workers, Latency: objective, Percentile: autoscaling.DefaultPercentile,
	}}
}

func (m *measurements) measureLatency(jobs *errgroup.Group) {
	for _, t := range m.traces {
		for _, workers := range workerCounts {
			o := &latencyOutcome{trace: t.name, workers: workers}
			m.latency = append(m.latency, o)
			jobs.Go(func() error { return o.measure(t.Trace) })
		}
	}
	jobs.Go(m.database.measure)
}

func (o *latencyOutcome) measure(t simulate.Trace) error {
	const length, bisections = 4 * 24 * time.Hour, 7
	rows, _ := slices.BinarySearch(t.Times, t.Times[0].Add(length)+1)
	t = simulate.Trace{Times: t.Times[:rows], Loads: t.Loads[:rows]}
	low, high, cheapest := 20.0, 120.0, math.NaN()
	for range bisections {
		target := math.Sqrt(low * high)
		switch r, err := simulate.Run(t, trackingCandidate(false, target), queueOptions(o.workers)); {
		case err != nil:
			return err
		case *r.SlowMinutesPercent <= allowedSlowMinutes:
			low, cheapest = target, r.InstanceHours
		default:
			high = target
		}
	}
	r, err := simulate.Run(t, latencyCandidate(), queueOptions(o.workers))
	if err == nil {
		o.cost, o.slow = r.InstanceHours/cheapest, *r.SlowMinutesPercent
	}
	return err
}

func (d *slowDatabase) measure() error {
	const from, until, end = 6 * time.Hour, 6*time.Hour + 30*time.Minute, 7 * time.Hour
	start, o := autoscaling.TimeOf(time.Date(2030, time.January, 7, 0, 0, 0, 0, time.UTC)), queueOptions(4)
	o.Peak, o.Skip, o.Series = 7, from, true
	o.Queue.Slowdown = simulate.Slowdown{From: from, Until: until, Delay: objective}
	flat := simulate.Trace{Times: []autoscaling.Time{start, start.Add(end)}, Loads: []float64{1, 1}}
	r, err := simulate.Run(flat, latencyCandidate(), o)
	if err == nil {
		*d = slowDatabase{r.Series.Serving[from/r.Series.Step], r.MaxSize, r.Series.Serving[end/r.Series.Step]}
	}
	return err
}

func (m *measurements) latencyBars() (bars []bar) {
	for _, set := range []string{"tuning", "other"} {
		var cases, cost, slow float64
		for _, o := range m.latency {
			if slices.Contains(tuningTraces, o.trace) == (set == "tuning") {
				cases, cost, slow = cases+1, cost+o.cost, slow+o.slow
			}
		}
		if name := "latency, " + set + " traces: "; cases > 0 {
			bars = append(bars, bar{name + "instance-hours / best fixed target", cost / cases, 1.1},
				bar{name + "slow minutes in %", slow / cases, allowedSlowMinutes})
		}
	}
	d := m.database
	return append(bars, bar{fmt.Sprint("a slow database: largest size, from ", d.before), float64(d.largest), 12},
		bar{"a slow database: size 30 min later", float64(d.after), float64(d.before)})
}

func (m *measurements) printLatency(w io.Writer) {
	fmt.Fprintln(w, "\nThe latency rule\tworkers\tinstance-hours / best fixed target\tslow minutes in %")
	var cost, slow float64
	for _, o := range m.latency {
		fmt.Fprintf(w, "%s\t%d\t%.2f\t%.2f\n", o.trace, o.workers, o.cost, o.slow)
		cost, slow = max(cost, o.cost), max(slow, o.slow)
	}
	fmt.Fprintf(w, "worst\t\t%.2f\t%.2f\n", cost, slow)
}
