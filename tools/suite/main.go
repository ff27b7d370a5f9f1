// Command suite runs the parts of CI and soak. A part installs its programs, and selects its tests by the tier that
// their first line states (package test/tier). parts_ci.go and parts_soak.go define the parts, and skips.go lists the
// tests that may skip themselves. Run it as tools/suite.sh, which sets the compiler's flags.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"

	"github.com/asctl/as/test/tier"
)

const usage = `usage: tools/suite.sh [-only PATTERN] [-minutes N] COMMAND [NAME...]

A NAME is a part, or one of the targets ci, test-long, test-real and soak. PATTERN selects tests as "go test -run" does.

  run NAME...       runs the parts with all their cases, and goes on after a failure
  soak [NAME...]    runs parts of soak and records them in ` + tableFile + `: the named ones, the most urgent ones
                    that fit into N minutes, or else all that have not passed since the last release
  status            prints that table, and exits with 0 if soak is green
  install NAME...   installs the parts' programs
  list NAME...      prints their names
  tests NAME...     prints their tests`

// request is a command line.
type request struct {
	command string
	names   []string
	only    string
	minutes float64
}

func main() {
	actAsKeeper()
	var r request
	flag.StringVar(&r.only, "only", "", "")
	flag.Func("minutes", "", r.setMinutes)
	flag.Usage = func() { fmt.Fprintln(os.Stderr, usage) }
	flag.Parse()
	r.command = flag.Arg(0)
	if flag.NArg() > 1 {
		r.names = flag.Args()[1:]
	}
	if !r.isComplete() {
		flag.Usage()
		os.Exit(2)
	}
	ctx := untilSignal()
	err := r.execute(ctx)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	passOnInterrupt(ctx)
	if err != nil {
		os.Exit(1)
	}
}

func (r *request) setMinutes(text string) error {
	minutes, err := strconv.ParseFloat(text, 64)
	if isValid := err == nil && minutes > 0; !isValid {
		return errors.New("the budget must be a number of minutes above 0, such as 30")
	}
	r.minutes = minutes
	return nil
}

func (r *request) isComplete() bool {
	switch r.command {
	case "soak":
		return true
	case "status":
		return r.names == nil && r.minutes == 0
	case "run", "install", "list", "tests":
		return r.names != nil && r.minutes == 0
	}
	return false
}

func (r *request) execute(ctx context.Context) error {
	parts := soakParts()
	if r.names != nil {
		var err error
		parts, err = partsNamed(r.names)
		if err != nil {
			return err
		}
	}
	switch r.command {
	case "list":
		for _, p := range parts {
			fmt.Println(p.name)
		}
		return nil
	case "install":
		return install(ctx, parts)
	}

	tests, err := newRunner(r.only, parts)
	if err != nil {
		return err
	}
	switch r.command {
	case "tests":
		printTests(tests.selected(), parts)
		return nil
	case "status":
		standings, err := standingsOf(parts, tests.tests)
		if err != nil {
			return err
		}
		return printStatus(os.Stdout, standings)
	case "soak":
		return r.soak(ctx, tests, parts)
	}
	return tests.run(ctx, parts)
}

func newRunner(only string, parts []part) (*runner, error) {
	tests, err := findTests(os.DirFS("."))
	if err != nil {
		return nil, err
	}
	if err := checkTargets(tests, allParts()); err != nil {
		return nil, err
	}
	seed := os.Getenv(tier.SeedVariable)
	if !regexp.MustCompile(`^(|0|[1-9]\d{0,8})$`).MatchString(seed) {
		return nil, fmt.Errorf("%s must be a number such as 7, not %q", tier.SeedVariable, seed)
	}
	r := &runner{tests: tests, out: os.Stdout, isCI: os.Getenv("CI") != "", seed: seed, turn: seed}
	return r, r.keepOnly(only, parts)
}

func (r *request) soak(ctx context.Context, tests *runner, parts []part) error {
	run := soakRun{runner: *tests, parts: soakParts(), minutes: r.minutes, environ: os.Environ()}
	if r.names == nil {
		return run.run(ctx)
	}
	for _, p := range parts {
		if !slices.ContainsFunc(run.parts, func(other part) bool { return other.name == p.name }) {
			return fmt.Errorf("%s is a part of CI: run it with .ci/run %[1]s", p.name)
		}
		run.names = append(run.names, p.name)
	}
	return run.run(ctx)
}

func install(ctx context.Context, parts []part) error {
	var programs []string
	for _, p := range parts {
		programs = append(programs, p.programs...)
	}
	script := exec.CommandContext(ctx, installer, programs...)
	script.Stdout = os.Stdout
	script.Stderr = os.Stderr
	return script.Run()
}

func printTests(tests []test, parts []part) {
	for _, p := range parts {
		for _, s := range p.steps {
			for _, t := range s.choose(tests) {
				fmt.Println(p.name, t.dir, t.name)
			}
		}
	}
}
