package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/asctl/as/test/tier"
)

const (
	logDirectory = "var/logs"
	installStep  = "install"
)

// idly runs a command with the lowest priority. A kernel with autogroups shares the CPU among sessions first.
var idly = []string{"sh", "-c", `[ ! -e /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; exec chrt --idle 0 "$@"`, "sh"}

// runner runs parts in the current directory.
type runner struct {
	tests []test // all of the tree, whatever only selects
	only  string
	top   *regexp.Regexp // what only says of the tests, without their subtests
	out   io.Writer      // two goroutines write to it
	isCI  bool
	seed  string // of soak, or ""
	turn  string // selects the sample; "": all cases run

	edited []string // the names of tests that do not wait for their turn
}

// keepOnly selects the tests that a pattern of "go test -run" matches.
func (r *runner) keepOnly(pattern string, parts []part) error {
	if pattern == "" {
		return nil
	}
	top, _, hasSubtests := strings.Cut(pattern, "/")
	if hasSubtests && strings.Contains(withoutGroups(pattern), "|") {
		return fmt.Errorf("%q names subtests, so its alternatives need parentheses, as in (TestA|TestB)/(x|y)", pattern)
	}
	names, err := regexp.Compile(top)
	if err != nil {
		return err
	}
	r.only = pattern
	r.top = names
	for _, p := range parts {
		if p.hasOneOf(r.selected()) {
			return nil
		}
	}
	return fmt.Errorf("no test of these parts matches %q", top)
}

// selected returns the tests that may run.
func (r *runner) selected() []test {
	if r.top == nil {
		return r.tests
	}
	return slices.DeleteFunc(slices.Clone(r.tests), func(t test) bool { return !r.top.MatchString(t.name) })
}

// withoutGroups returns what a pattern has outside its parentheses.
func withoutGroups(pattern string) string {
	innermost := regexp.MustCompile(`\([^()/]*\)`)
	for innermost.MatchString(pattern) {
		pattern = innermost.ReplaceAllString(pattern, "")
	}
	return pattern
}

// run runs the parts in two queues, one for those that compute and one for those that mostly wait, and prints the table.
func (r *runner) run(ctx context.Context, parts []part) error {
	results := make([]partResult, len(parts))
	var queues sync.WaitGroup
	for _, computes := range []bool{false, true} {
		queues.Go(func() {
			for i, p := range parts {
				if p.computes == computes {
					results[i] = r.runPart(ctx, p)
				}
			}
		})
	}
	queues.Wait()
	return r.conclude(results)
}

// conclude prints the report. It also fails if the user has named subtests and none has passed, which "go test" accepts.
func (r *runner) conclude(results []partResult) error {
	if err := report(r.out, results); err != nil {
		return err
	}
	depth := strings.Count(strings.TrimSuffix(r.only, "/"), "/")
	if !slices.ContainsFunc(results, func(p partResult) bool { return p.total().Depth >= depth }) {
		return fmt.Errorf("no subtest that matches %q has run", r.only)
	}
	return nil
}

func (r *runner) runPart(ctx context.Context, p part) partResult {
	if ctx.Err() != nil {
		return failedPart(p.name, errors.New("not run: interrupted"))
	}
	if err := os.MkdirAll(logDirectory, 0o755); err != nil {
		return failedPart(p.name, err)
	}
	log, err := os.Create(logFile(p.name))
	if err != nil {
		return failedPart(p.name, err)
	}
	defer log.Close()
	steps := p.steps
	if p.programs != nil {
		steps = slices.Concat([]step{{name: installStep, command: append([]string{installer}, p.programs...)}}, steps)
	}
	start := time.Now()
	result := partResult{Name: p.name, Steps: make([]stepResult, len(steps))}
	var running sync.WaitGroup
	for i, s := range steps {
		running.Go(func() { result.Steps[i] = r.runStep(ctx, p, s, log) })
		if !s.beside {
			running.Wait()
		}
	}
	running.Wait()
	result.Time = time.Since(start)
	return result
}

func logFile(part string) string { return logDirectory + "/" + part + ".log" }

func (r *runner) runStep(ctx context.Context, p part, s step, log io.Writer) stepResult {
	name := cmp.Or(s.name, "tests")
	chosen := s.choose(r.selected())
	if s.tiers != nil && chosen == nil {
		if r.only != "" {
			return stepResult{Name: name}
		}
		return stepResult{Name: name, Failures: []string{"no test states the tier " + strings.Join(s.tiers, " or ")}}
	}
	chosen = r.inTurn(chosen, s.period)
	env, err := r.environment(p, s)
	if err != nil {
		return stepResult{Name: name, Failures: []string{err.Error()}}
	}
	// Go's cache does not see what a test's child processes read, so no run takes a pass from it.
	s.flags = slices.Concat(words("-count=1"), s.flags)
	line := s.commandLine(chosen, r.only, p.timeout())
	if p.computes {
		line = slices.Concat(idly, line)
	}
	// A contributor's computer may lack what a unit test needs. CI and soak may not, nor may a part that installs programs.
	isStrict := r.isCI || p.programs != nil || isSoak(s.tiers)
	output := newOutput(ctx, r.out, log, chosen, isStrict)
	output.isVerbose = slices.Contains(s.flags, "-v")

	c := exec.CommandContext(ctx, line[0], line[1:]...)
	c.Env = env
	c.Stdout = output
	c.Stderr = output
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGINT) }
	c.WaitDelay = time.Minute  // a process that a test left behind may keep the pipe open
	if s.name != installStep { // a package manager must finish what it has begun
		addKeeper(c)
	}

	fmt.Fprintf(r.out, "=== %s: %s\n", p.name, name)
	start := time.Now()
	err = c.Run()
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	result := output.finish(err)
	result.Name = name
	result.Time = time.Since(start)
	fmt.Fprintf(r.out, "=== %s: %s %s in %s\n", p.name, name, result.verdict(), result.Time.Round(time.Second))
	return result
}

// environment tells the tests of a step their tiers, their seed and the programs that they may use.
func (r *runner) environment(p part, s step) ([]string, error) {
	env := slices.Concat(os.Environ(), s.env)
	env = append(env, tier.Variable+"="+strings.Join(s.tiers, ","), tier.SeedVariable+"="+r.seed, tier.TurnVariable+"="+r.turnOfCases(s))
	env = append(env, "MAKEFLAGS=") // "make -i soak" would let the steps of make pass
	if s.race {
		env = append(env, "CGO_ENABLED=1")
	}
	if s.tiers != nil { // steps of make install what they need
		standIns, err := hideUnnamed(p)
		if err != nil {
			return nil, err
		}
		env = append(env, "PATH="+standIns+":"+os.Getenv("PATH"))
	}
	named, err := withPackages(p.programs)
	return append(env, tier.ProgramsVariable+"="+strings.Join(named, " ")), err
}

func isSoak(tiers []string) bool {
	return slices.ContainsFunc(tiers, func(name string) bool { return !slices.Contains(words("unit long real"), name) })
}
