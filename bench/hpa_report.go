package main

import (
	"errors"
	"fmt"
	"io"
	"math"
	"time"
)

// modelTolerance is how far a model's cost may be from that of the real HPA.
const modelTolerance = 0.15

// hpaLoads has the goals: at most these multiples of a peer's means.
var hpaLoads = []struct {
	kind, harm, unit   string
	peer               scaler
	costGoal, harmGoal float64
}{
	{"queue", "mean wait", "s", hpaTuned, 0.9, 0.75},
	{"cpu", "unserved load", "%", hpaDefaults, 1.15, 1},
}

// seedScores has one element for each seed.
type seedScores struct{ costs, harms []float64 }

func (s *seedScores) add(score fleetScore) {
	s.costs = append(s.costs, score.cost)
	s.harms = append(s.harms, score.harm)
}

// report prints each seed's scores and the goals. It fails if a task has not ended, or if a model is checked and wrong.
func (run *hpaRun) report(out io.Writer, r *report, checksModels bool) error {
	var failures []error
	for _, l := range hpaLoads {
		fmt.Fprintf(out, "\n%s: instance-seconds, and %s in %s, for each seed\n", l.kind, l.harm, l.unit)
		all := map[scaler]seedScores{}
		for _, s := range scalers {
			measured, modelled, err := run.scoresOf(l.kind, s, checksModels)
			failures = append(failures, err)
			all[s] = measured
			fmt.Fprintf(out, "  %-18s %6.0f  %5.2f\n", s.name, measured.costs, measured.harms)
			if modelled.costs != nil {
				fmt.Fprintf(out, "  %-18s %6.0f  %5.2f\n", "  its model", modelled.costs, modelled.harms)
				what := fmt.Sprintf("%s, a model beside the real %s: instance time", l.kind, s.name)
				r.add(row{Goal: hpaGoal, What: what, Unit: "s", OurRuns: modelled.costs, Peers: measured.costs})
			}
			if ours := all[asDefaults]; !s.isAS {
				what := fmt.Sprintf("%s, beside %s: ", l.kind, s.name)
				r.add(row{Goal: hpaGoal, What: what + "instance time", Unit: "s", OurRuns: ours.costs, Peers: measured.costs})
				r.add(row{Goal: hpaGoal, What: what + l.harm, Unit: l.unit, OurRuns: ours.harms, Peers: measured.harms})
			}
		}
		for _, s := range scalers[1:] {
			cost := ratioOfMeans(all[asDefaults].costs, all[s].costs)
			harm := ratioOfMeans(all[asDefaults].harms, all[s].harms)
			fmt.Fprintf(out, "  AS / %-16s %.2f × the instance time, %.2f × the %s", s.name, cost, harm, l.harm)
			if s == l.peer {
				fmt.Fprintf(out, "; the goal of %g × and %g × is met: %t", l.costGoal, l.harmGoal, cost <= l.costGoal && harm <= l.harmGoal)
			}
			fmt.Fprintln(out)
		}
	}
	fmt.Fprintf(out, "\nThe longest stall of the machine was %s, and %d calls to AS have failed.\n",
		run.longestStall.Round(time.Millisecond), run.failedCalls.Load())
	return errors.Join(failures...)
}

// scoresOf returns the scores of a scaler, and those of its model if it has one. A short run ends too early for a model.
func (run *hpaRun) scoresOf(kind string, s scaler, checksModel bool) (measured, modelled seedScores, _ error) {
	var failures []error
	for _, c := range run.contenders {
		if c.scaler != s || c.load.kind != kind {
			continue
		}
		score, err := c.score()
		measured.add(score)
		failures = append(failures, err)
		if s.isAS || s.growsFreely || !checksModel {
			continue
		}
		model, err := c.load.model(s.window)
		modelled.add(model)
		failures = append(failures, err)
		if math.Abs(model.cost/score.cost-1) > modelTolerance {
			failures = append(failures, fmt.Errorf("%s, seed %d: the model of %s costs %.0f instance-seconds, over %g %% from the real %.0f",
				kind, c.load.seed, s.name, model.cost, 100*modelTolerance, score.cost))
		}
	}
	return measured, modelled, errors.Join(failures...)
}

func ratioOfMeans(ours, theirs []float64) float64 {
	var a, b float64
	for n := range ours {
		a += ours[n]
		b += theirs[n]
	}
	return a / b
}
