package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/test/tier"
)

const modulePrefix = "github.com/asctl/as/"

// event is a line of "go test -json".
type event struct {
	Action, Package, Test, Output, FailedBuild string
}

// output judges what a step prints. The log gets all of it, and the terminal what "go test" shows without -v.
type output struct {
	terminal, log io.Writer
	isStrict      bool // a skip that is not listed is a failure
	isVerbose     bool
	interruption  func() error

	chosen  []test
	partial []byte
	awaited map[string]bool     // the chosen tests without a result, as "directory name"
	running map[string][]string // what each test has printed so far
	result  stepResult
}

func newOutput(ctx context.Context, terminal, log io.Writer, chosen []test, isStrict bool) *output {
	o := &output{terminal: terminal, log: log, isStrict: isStrict, awaited: map[string]bool{}, running: map[string][]string{}}
	o.chosen = chosen
	o.interruption = ctx.Err
	for _, t := range chosen {
		o.awaited[t.dir+" "+t.name] = true
	}
	return o
}

func (o *output) Write(data []byte) (int, error) {
	o.partial = append(o.partial, data...)
	complete := bytes.LastIndexByte(o.partial, '\n') + 1
	for line := range bytes.Lines(o.partial[:complete]) {
		var e event
		if err := json.Unmarshal(line, &e); err != nil || e.Action == "" {
			e = event{Output: string(line)}
		}
		fmt.Fprint(o.log, e.Output)
		dir := strings.TrimPrefix(e.Package, modulePrefix)
		if e.Test == "" {
			o.notePackage(dir, e)
		} else {
			o.noteTest(dir, e)
		}
		o.noteOwnFailure()
	}
	o.partial = o.partial[complete:]
	return len(data), nil
}

func (o *output) noteOwnFailure() {
	if o.result.Failures != nil && o.interruption() == nil {
		o.result.FailedByItself = true
	}
}

func (o *output) noteTest(dir string, e event) {
	id := dir + " " + e.Test
	printed, isRunning := o.running[id]
	switch e.Action {
	case "run":
		o.running[id] = nil
	case "output":
		if !isRunning {
			fmt.Fprint(o.terminal, e.Output)
		} else if !strings.HasPrefix(e.Output, "=== ") {
			o.running[id] = append(printed, e.Output)
		}
	case "pass":
		if o.isVerbose {
			fmt.Fprint(o.terminal, strings.Join(printed, ""))
		}
		o.result.Passed++
		o.result.Depth = max(o.result.Depth, strings.Count(e.Test, "/"))
		o.end(id)
	case "fail":
		o.fail(id, "")
	case "skip":
		message := skipMessage(printed)
		belongsElsewhere := strings.HasPrefix(message, tier.Elsewhere) && !o.awaited[id]
		if !belongsElsewhere {
			o.skip(dir, id, message)
		} else if o.runsNowhere(id, message) {
			o.fail(id, " belongs to no target: name its part in the test's first line")
		}
		o.end(id)
	}
}

// runsNowhere reports whether a subtest has skipped itself for tiers that do not select its test. If it shares the
// helper that states them with a test that they do select, checkTargets cannot tell.
func (o *output) runsNowhere(id, message string) bool {
	named := strings.Split(strings.TrimPrefix(message, tier.Elsewhere+": "), ", ")
	for _, t := range o.chosen {
		if strings.HasPrefix(id, t.dir+" "+t.name+"/") {
			return !slices.ContainsFunc(t.tiers, func(name string) bool { return slices.Contains(named, name) })
		}
	}
	return false
}

func (o *output) notePackage(dir string, e event) {
	if e.Output != "PASS\n" {
		fmt.Fprint(o.terminal, e.Output)
	}
	if e.Action != "fail" {
		return
	}
	isInPackage := func(id string) bool { return strings.HasPrefix(id, dir+" ") }
	for _, id := range slices.Sorted(maps.Keys(o.running)) {
		if isInPackage(id) {
			o.fail(id, " did not finish")
		}
	}
	if e.FailedBuild != "" {
		o.result.Failures = append(o.result.Failures, dir+" does not compile")
	}
	if !slices.ContainsFunc(o.result.Failures, isInPackage) {
		o.result.Failures = append(o.result.Failures, dir+" failed outside its tests")
	}
}

func (o *output) end(id string) {
	delete(o.running, id)
	delete(o.awaited, id)
}

func (o *output) fail(id, remark string) {
	fmt.Fprint(o.terminal, strings.Join(o.running[id], ""))
	o.result.Failures = append(o.result.Failures, id+remark)
	o.end(id)
}

func (o *output) skip(dir, id, message string) {
	if o.isStrict && !isListedSkip(dir, message) {
		o.result.Failures = append(o.result.Failures,
			fmt.Sprintf("%s was skipped, which tools/suite/skips.go does not allow: %s", id, message))
		return
	}
	o.result.Skips = append(o.result.Skips, dir+": "+message)
}

// skipMessage returns the first line of a test's last log entry, which looks like "    file.go:12: message".
func skipMessage(printed []string) string {
	for _, line := range slices.Backward(printed) {
		if _, numbered, isEntry := strings.Cut(line, ".go:"); isEntry {
			_, message, _ := strings.Cut(numbered, ":")
			return strings.TrimSpace(message)
		}
	}
	return ""
}

// finish returns the result of the step, whose command has ended with err.
func (o *output) finish(err error) stepResult {
	fmt.Fprint(io.MultiWriter(o.terminal, o.log), string(o.partial))
	if err == nil {
		for _, id := range slices.Sorted(maps.Keys(o.awaited)) {
			dir, _, _ := strings.Cut(id, " ")
			o.skip(dir, id, "its TestMain or a build constraint left it out")
		}
	} else if o.result.Failures == nil {
		o.result.Failures = []string{err.Error()}
	}
	o.noteOwnFailure()
	return o.result
}
