package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/trace"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

func simulateVerb() verb {
	s := &simulation{}
	return verb{
		name: "simulate", short: "Replay load against rules, and show what they cost and how much load they leave unserved",
		long: "Each -f is a candidate: one group with its rules, alarm tasks and scheduled tasks. The load comes from --trace,\n" +
			"--group or --prometheus; only --group needs a server. --peak or --capacity says how many instances it needs.\n" +
			"--tasks replays the tasks of a queue instead, and shows how long they wait and how many are cut.\n" +
			"Exit codes: 1 also if a candidate exceeds --max-unserved or misses --sweep.",
		examples: []string{
			"simulate -f web.yaml -f other.yaml --trace load.csv --peak 50 --launch-time 3m --out report.html",
			"simulate -f web.yaml --group web --since 7d --capacity 100 --sweep 0.1%",
			"simulate -f worker.yaml --tasks tasks.csv --workers 4 --launch-time 10s",
			"simulate -f web-and-hosts.yaml --trace load.csv --peak 50 --host-size 4cpu,8GiB --host-price 0.02",
			"simulate -f web.yaml --prometheus http://127.0.0.1:9090 --query 'sum(rate(requests_total[1m]))' --since 7d --capacity 200",
		},
		setup: s.addFlags,
		check: s.checkFlags,
		run:   s.run,
	}
}

func (s *simulation) run(ctx context.Context, c *call) error {
	if _, err := os.Stat(c.Path(filepath.Dir(s.out))); s.out != "" && err != nil { // before a long sweep
		return app.FileError(s.out, err)
	}
	var candidates []simulate.Candidate
	for _, file := range s.files {
		candidate, err := s.loadCandidate(c, file)
		if err != nil {
			return err
		}
		candidates = append(candidates, candidate)
	}
	if s.taskFile != "" {
		return s.runTasks(ctx, c, candidates)
	}
	if s.sweep.given && !slices.ContainsFunc(candidates, simulate.Candidate.CanSweep) {
		return app.Usagef("--sweep needs a candidate with an active targetTracking or load rule")
	}
	hasHosts := slices.ContainsFunc(candidates, func(c simulate.Candidate) bool { return c.Hosts != nil })
	if s.model.Hosts.Fixed != 0 && !hasHosts {
		return app.Usagef("--fixed-hosts needs a candidate with a host group: a second Group, with hostGroup")
	}
	if s.model.Hosts != defaultHosts && !hasHosts {
		return app.Usagef("the --host flags need a candidate with a host group: a second Group, with hostGroup")
	}
	load, err := s.readLoad(ctx, c)
	if err != nil {
		return err
	}
	// Series that an export has joined can leave every other row empty, and then look as if all load was served.
	if percent := load.percentInGaps(); percent >= 10 {
		c.Note("warning: %s has no load for %.0f%% of its time, in which nothing counts as unserved", load.name, percent)
	}
	if s.group == "" && trace.IsCounter(load.Trace) {
		c.Note("warning: %s keeps rising, like a counter: if it is one, the load is its rate", load.name)
	}
	s.model.Series = s.out != "" || showsPlots(c)
	var results []simulate.Result
	for _, candidate := range candidates {
		if err := ctx.Err(); err != nil {
			return err
		}
		r, err := s.simulate(load, candidate)
		if err != nil {
			return err
		}
		results = append(results, r)
	}
	if err := s.show(c, load, results); err != nil {
		return err
	}
	if err := s.writeReport(c, load, results); err != nil {
		return err
	}
	return s.checkLevels(results)
}

func (s *simulation) simulate(load recordedLoad, candidate simulate.Candidate) (r simulate.Result, err error) {
	if s.sweep.given && candidate.CanSweep() { // the others run as they are, for comparison
		r, err = simulate.Sweep(load.Trace, candidate, s.model, s.sweep.percent)
	} else {
		r, err = simulate.Run(load.Trace, candidate, s.model)
	}
	return r, blameInput(err, candidate, load.name)
}

// blameInput adds to an error of the simulator which candidate, trace or flag it is about.
func blameInput(err error, candidate simulate.Candidate, traceName string) error {
	refusal, refused := errors.AsType[*autoscaling.Error](err)
	switch {
	case err == nil:
		return nil
	case !refused || refusal.Field == "":
		return fmt.Errorf("%s: %w", candidate.Name, err)
	case refusal.Field == "trace":
		return fmt.Errorf("%s: %s", traceName, refusal.Problem)
	}
	return app.Usagef("--%s: %s", refusal.Field, refusal.Problem)
}

// checkLevels returns an error for each candidate that leaves too much unserved.
func (s *simulation) checkLevels(results []simulate.Result) error {
	var errs []error
	for _, r := range results {
		unserved := percentText(r.UnservedPercent)
		if s.sweep.given && r.Target != nil && r.UnservedPercent > s.sweep.percent {
			errs = append(errs, fmt.Errorf("%s: no setting meets --sweep %s; the closest leaves %s unserved with at most %d instances",
				r.Name, &s.sweep, unserved, r.MaxSize))
		}
		if s.maxUnserved.given && r.UnservedPercent > s.maxUnserved.percent {
			errs = append(errs, fmt.Errorf("%s leaves %s unserved, more than --max-unserved %s", r.Name, unserved, &s.maxUnserved))
		}
	}
	return errors.Join(errs...)
}
