package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"github.com/asctl/as/bench/hpamodel"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

const (
	workDayGoal = "WORK-DAY"
	dayMaxSize  = 100
	daySeeds    = 5
)

// dayOfTasks returns invented tasks. Two a minute arrive at random, nine times as many at noon as at midnight, and one
// arrival in a hundred is a batch. Durations are log-normal, with a median of 20 s and a 99th percentile of 11 minutes.
func dayOfTasks(seed uint64, batch int) simulate.Work {
	const meanRate, swing = 2.0 / 60, 0.8
	random := rand.New(rand.NewPCG(seed, 0))
	midnight := autoscaling.TimeOf(time.Date(2026, time.March, 2, 0, 0, 0, 0, time.UTC))
	w := simulate.Work{Slots: 1, LaunchTime: 10 * time.Second}
	for at := time.Duration(0); at < 24*time.Hour; at += time.Second {
		if random.Float64() >= meanRate*(1-swing*math.Cos(2*math.Pi*at.Hours()/24)) {
			continue
		}
		count := 1
		if random.IntN(100) == 0 {
			count = batch
		}
		for range count {
			duration := time.Duration(20 * math.Exp(1.5*random.NormFloat64()) * float64(time.Second))
			w.Arrivals = append(w.Arrivals, simulate.Arrival{Time: midnight.Add(at), Duration: min(duration, time.Hour)})
		}
	}
	return w
}

// workerGroup returns a group with a busy check and a load rule, whose other settings are the defaults.
func workerGroup() simulate.Candidate {
	c := simulate.Candidate{Group: autoscaling.DefaultGroupSpec()}
	c.Group.Max = dayMaxSize
	c.Group.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: autoscaling.DefaultMaxBusyTime}
	c.Rules = []*autoscaling.Rule{{Meta: autoscaling.Meta{ID: "queue"}, Load: &autoscaling.LoadRule{
		Metric:      autoscaling.Metric{Source: "push", Name: "tasks", Statistic: autoscaling.StatisticAverage},
		PerInstance: 1, AutoPeriod: true, AutoWindow: true, IdleAfter: autoscaling.DefaultIdleAfter,
	}}}
	return c
}

// measureWorkDay simulates days with and without batches, beside KEDA with its own window for scale-ins and with ours.
func measureWorkDay(_ context.Context, _ options, _ string, r *report) error {
	withSpare := workerGroup()
	withSpare.Rules[0].Spare = 1
	withSpare.Rules[0].Load.AutoWindow = false
	withSpare.Rules[0].Load.ScaleInWindow = autoscaling.DefaultRulePeriod
	return errors.Join(
		compareDays(r, "with batches", 30, workerGroup()),
		compareDays(r, "without batches", 1, workerGroup()),
		compareDays(r, "without batches, one spare", 1, withSpare),
	)
}

func compareDays(r *report, name string, batch int, c simulate.Candidate) error {
	ours, err := replayDays(batch, func(w simulate.Work) (simulate.WorkResult, error) { return w.Run(c) })
	if err != nil {
		return err
	}
	r.add(row{Goal: workDayGoal, What: name + ": instance time, beside the tasks' time", Unit: "h", OurRuns: ours.hours, Peers: ours.needed})
	for _, window := range []time.Duration{hpamodel.DefaultWindow, time.Minute} {
		peer, err := replayDays(batch, func(w simulate.Work) (simulate.WorkResult, error) { return w.Replay(newKEDA(window)) })
		if err != nil {
			return err
		}
		what := fmt.Sprintf("%s, beside KEDA with a window of %g s: ", name, window.Seconds())
		r.add(row{Goal: workDayGoal, What: what + "instance time", Unit: "h", OurRuns: ours.hours, Peers: peer.hours})
		r.add(row{Goal: workDayGoal, What: what + "mean wait", Unit: "s", OurRuns: ours.mean, Peers: peer.mean})
		r.add(row{Goal: workDayGoal, What: what + "p95 wait", Unit: "s", OurRuns: ours.p95, Peers: peer.p95})
	}
	return nil
}

// days has one element for each seed.
type days struct {
	hours, needed []float64 // of the instances, and of the tasks
	mean, p95     []float64 // waits, in seconds
}

func replayDays(batch int, run func(simulate.Work) (simulate.WorkResult, error)) (d days, _ error) {
	for seed := range uint64(daySeeds) {
		r, err := run(dayOfTasks(seed, batch))
		if err != nil {
			return d, err
		}
		if r.Cut+r.Unfinished > 0 {
			return d, fmt.Errorf("%d tasks were cut, and %d are unfinished", r.Cut, r.Unfinished)
		}
		d.hours = append(d.hours, r.InstanceHours)
		d.needed = append(d.needed, r.TaskHours)
		d.mean = append(d.mean, r.MeanWait.Seconds())
		d.p95 = append(d.p95, r.P95Wait.Seconds())
	}
	return d, nil
}
