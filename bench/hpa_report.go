package main

import (
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/asctl/as/bench/hpamodel"
)

// modelTolerance is how far a model's cost may be from that of the real HPA.
const modelTolerance = 0.15

// hpaLoads has the goals: a setting of AS has at most these multiples of a peer's means.
var hpaLoads = []hpaLoad{
	{"queue", "mean wait", "s", hpaTuned, 0.9, 0.75},
	{"cpu", "unserved load", "%", hpaDefaults, 1, 0.5},
}

type hpaLoad struct {
	kind, harm, unit   string
	peer               scaler
	costGoal, harmGoal float64
}

// seedScores is the result of a scaler with a kind of load. Its lists have one element for each seed.
type seedScores struct {
	Load   string    `json:"load"`
	Scaler string    `json:"scaler"`
	IsAS   bool      `json:"isAS"`
	Costs  []float64 `json:"costs"`
	Harms  []float64 `json:"harms"`
}

func (s *seedScores) add(score fleetScore) {
	s.Costs = append(s.Costs, score.cost)
	s.Harms = append(s.Harms, score.harm)
}

// report prints each seed's scores and the goals. It fails if a task has not ended, or if a model is checked and wrong.
func (run *hpaRun) report(out io.Writer, r *report, checksModels bool) error {
	var failures []error
	for _, l := range hpaLoads {
		fmt.Fprintf(out, "\n%s: instance-seconds, and %s in %s, for each seed\n", l.kind, l.harm, l.unit)
		var all []seedScores
		for _, s := range scalersOf[l.kind] {
			measured, modelled, err := run.scoresOf(l.kind, s, checksModels)
			failures = append(failures, err)
			all = append(all, measured)
			fmt.Fprintf(out, "  %-20s %6.0f  %5.2f\n", s.name, measured.Costs, measured.Harms)
			if modelled.Costs != nil {
				fmt.Fprintf(out, "  %-20s %6.0f  %5.2f\n", "  its model", modelled.Costs, modelled.Harms)
				what := fmt.Sprintf("%s, a model beside the real %s: instance time", l.kind, s.name)
				r.add(row{Goal: hpaGoal, What: what, Unit: "s", OurRuns: modelled.Costs, Peers: measured.Costs})
			}
			if defaults := all[0]; !s.isAS {
				what := fmt.Sprintf("%s, beside %s: ", l.kind, s.name)
				r.add(row{Goal: hpaGoal, What: what + "instance time", Unit: "s", OurRuns: defaults.Costs, Peers: measured.Costs})
				r.add(row{Goal: hpaGoal, What: what + l.harm, Unit: l.unit, OurRuns: defaults.Harms, Peers: measured.Harms})
			}
		}
		r.Scalers = append(r.Scalers, all...)
		l.printLeads(out, all)
	}
	var slowest time.Duration
	for _, c := range run.contenders {
		slowest = max(slowest, c.syncs.longest)
	}
	fmt.Fprintf(out, "\nAn HPA, whose period is %s, has read its metric after at most %s.\n", hpamodel.Period, slowest.Round(time.Millisecond))
	fmt.Fprintf(out, "The longest stall of the machine was %s, and %d calls to AS have failed.\n",
		run.longestStall.Round(time.Millisecond), run.failedCalls.Load())
	return errors.Join(failures...)
}

// printLeads prints for each HPA the setting of AS that leads it, and whether that meets the goal.
func (l hpaLoad) printLeads(out io.Writer, all []seedScores) {
	for _, hpa := range all {
		if hpa.IsAS {
			continue
		}
		costGoal, harmGoal := 1.0, 1.0
		if hpa.Scaler == l.peer.name {
			costGoal, harmGoal = l.costGoal, l.harmGoal
		}
		fmt.Fprintf(out, "  Beside %-18s the goal of %g × the instance time and %g × the %s is ", hpa.Scaler, costGoal, harmGoal, l.harm)
		best := bestWithin(all, hpa, costGoal)
		if best == nil {
			fmt.Fprintln(out, "missed: each setting of AS costs more")
			continue
		}
		harm := ratioOfMeans(best.Harms, hpa.Harms)
		verdict := "missed"
		if harm < harmGoal {
			verdict = "met"
		}
		fmt.Fprintf(out, "%s: %.2f × and %.2f × with %s\n", verdict, ratioOfMeans(best.Costs, hpa.Costs), harm, best.Scaler)
	}
}

// bestWithin returns the setting of AS with the least harm among those that cost at most a multiple of the peer, or nil.
func bestWithin(all []seedScores, peer seedScores, multiple float64) (best *seedScores) {
	for _, s := range all {
		if !s.IsAS || ratioOfMeans(s.Costs, peer.Costs) > multiple {
			continue
		}
		if best == nil || ratioOfMeans(s.Harms, best.Harms) < 1 {
			best = &s
		}
	}
	return best
}

// scoresOf returns the scores of a scaler, and those of its model if it has one. A short run ends too early for a model.
func (run *hpaRun) scoresOf(kind string, s scaler, checksModel bool) (measured, modelled seedScores, _ error) {
	measured = seedScores{Load: kind, Scaler: s.name, IsAS: s.isAS}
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
		model, err := c.load.model(s)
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
