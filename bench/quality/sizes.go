package main

import (
	"fmt"
	"io"
	"time"

	"github.com/asctl/as/internal/simulate"
)

// peaks are the sizes of groups that are compared: the instances that the highest load needs.
var peaks = []float64{3, 8, 50}

// sizeOutcome compares the rule with HPA for groups of one size, on CPU, with the launch times of containers and of
// virtual machines.
type sizeOutcome struct {
	peak  float64
	equal []outcome // at equal overload
	usual []outcome // the rule at a target of 80 % with its defaults, and HPA at 70 %
	// The overloaded minutes of all usual runs.
	ruleMinutes, hpaMinutes float64
}

func measureSize(traces []namedTrace, peak float64) (sizeOutcome, error) {
	s := sizeOutcome{peak: peak}
	for _, t := range traces {
		for _, launchTime := range []time.Duration{30 * time.Second, usualLaunchTime} {
			options := modelOptions(launchTime)
			options.Peak = peak
			if err := s.add(t.Trace, options); err != nil {
				return s, err
			}
		}
	}
	return s, nil
}

func (s *sizeOutcome) add(t simulate.Trace, options simulate.Options) error {
	w, err := simulate.NewWorkload(t, options, simulate.DefaultStep)
	if err != nil {
		return err
	}
	cheapest, err := simulate.Sweep(t, trackingCandidate(true, 100), options, usualLevel)
	if err != nil {
		return err
	}
	s.equal = append(s.equal, outcome{rule: cheapest, hours: map[string]float64{
		"HPA": cheapestOf(baselines["HPA"], w, true, usualLevel).InstanceHours, "fixed": fixedHours(w, usualLevel),
	}})
	runs, err := singleRuns(t, options, 80, "HPA")
	if err != nil {
		return err
	}
	hpa, rule := runs[0], runs[1]
	s.usual = append(s.usual, outcome{rule: rule, hours: map[string]float64{"HPA": hpa.InstanceHours}})
	s.ruleMinutes += rule.OverloadedMinutes
	s.hpaMinutes += hpa.OverloadedMinutes
	return nil
}

func (m *measurements) printSizes(w io.Writer) {
	fmt.Fprintln(w, "\nThe rule against HPA by the size of the group, for CPU and launches of 30s and 3m")
	fmt.Fprintln(w, "peak\tinstance-hours at equal overload\tat usual settings\tminutes overloaded in a run: AS\tHPA")
	for _, s := range m.sizes {
		cost := geometricMean(s.usual, func(o outcome) float64 { return o.rule.InstanceHours / o.hours["HPA"] })
		runs := float64(len(s.usual))
		fmt.Fprintf(w, "%g\t%.2f\t%.2f\t%.0f\t%.0f\n", s.peak, meanRatio(s.equal, "HPA"), cost, s.ruleMinutes/runs, s.hpaMinutes/runs)
	}
}
