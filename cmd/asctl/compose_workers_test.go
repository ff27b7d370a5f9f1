package main

import (
	"strings"
	"testing"
)

const workerProject = `name: shop
services:
  jobs:
    image: shop:${TAG}
    command: rq worker -u redis://redis
    x-as: {queue: {}, group: {minSize: 0, maxSize: 2}}
`

// No answer is recorded below state level 7, so only a worker that runs can show one.
func TestWorkersAnswerAtStateLevel6(t *testing.T) {
	t.Parallel()
	p := pipelineAtLevel(t, 6, workerProject)
	if got := strings.Join(p.started, " "); got != "jobs" {
		t.Errorf("started %q, want one worker", got)
	}
	p.faults["checks"] = "break"
	if code, output := p.asctl(t.Context(), "apply -f -", "1", func(string) {}); code != 1 || !strings.Contains(output, "no such process") {
		t.Errorf("exit code %d, want 1 and the failure of the check:\n%s", code, output)
	}
	clear(p.faults)
	p.must("group set-desired jobs 0 -n shop", "1")
	p.pass(120)
	if output := p.must("apply -f -", "1"); !strings.Contains(output, "this version has not been tried") {
		t.Errorf("no warning:\n%s", output)
	}
}
