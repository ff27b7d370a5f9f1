package contracttest

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/asctl/as/internal/providers"
)

const jobA = "j-0000000000000000a"

// Jobs tests the contract of providers.JobRunner. command returns the provider's form of `exit N`, `sleep SECONDS` and,
// if it keeps output, `seq N`.
func Jobs(t *testing.T, fresh func(*testing.T) ComputeFixture, command func(name, n string) []string) {
	const lines = 50_000
	for _, test := range []struct {
		name    string
		command []string
		run     func(*testing.T, computeCase)
	}{
		{"success", command("exit", "0"), func(t *testing.T, c computeCase) { jobExits(t, c, 0) }},
		{"failure", command("exit", "7"), func(t *testing.T, c computeCase) { jobExits(t, c, 7) }},
		{"stop", command("sleep", "600"), jobIsStopped},
		{"missing command", []string{"no-such-program"}, jobCannotStart},
		{"one start", command("seq", "1"), jobStartsOnce},
		{"all output", command("seq", strconv.Itoa(lines)), func(t *testing.T, c computeCase) { jobIsFollowed(t, c, lines) }},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := computeCase{fresh(t)}
			if _, ok := c.Provider.(providers.JobRunner); !ok {
				t.Fatal("the provider is no JobRunner")
			}
			spec := c.Spec(jobA)
			spec.Command, spec.Args, spec.Job = test.command, nil, &providers.JobSpec{}
			c.Spec = func(string) providers.MachineSpec { return spec }
			test.run(t, c)
		})
	}
}

func jobExits(t *testing.T, c computeCase, code int32) {
	c.ensure(t, 1, jobA)
	c.start(t, 1, jobA)
	other := c.other(t)
	other.eventually(t, jobA, providers.MachineStopped)
	listed, _ := other.listed(t, jobA)
	for _, m := range []providers.Machine{listed, other.ensure(t, 2, jobA), other.start(t, 2, jobA)} {
		if m.State != providers.MachineStopped || m.Exit != (providers.Exit{Known: true, Code: code}) {
			t.Errorf("%s with %+v (%s), want code %d", m.State, m.Exit, m.Message, code)
		}
	}
}

func jobIsStopped(t *testing.T, c computeCase) {
	c.ensure(t, 1, jobA)
	if m := c.start(t, 1, jobA); m.State != providers.MachineRunning || m.Exit.Known || len(m.Endpoints) > 0 {
		t.Errorf("started as %+v", m)
	}
	c.other(t).stop(t, 2, jobA)
	if m := c.wantState(t, jobA, providers.MachineStopped); m.Exit.Code != 128+15 {
		t.Errorf("ended with %+v (%s), want the code of SIGTERM", m.Exit, m.Message)
	}
}

func jobCannotStart(t *testing.T, c computeCase) {
	for range 2 {
		_, err := c.Provider.Ensure(t.Context(), fence(1), c.Spec(jobA))
		if err == nil {
			_, err = c.Provider.Start(t.Context(), fence(1), c.host(), jobA)
		}
		if wantClass(t, err, providers.Failed); !strings.Contains(err.Error(), "no-such-program") {
			t.Errorf("%q does not name the command", err)
		}
	}
}

// follower returns a function that opens the job's log, or skips the test.
func (c computeCase) follower(t *testing.T) func() io.Reader {
	reader, ok := c.other(t).Provider.(providers.LogReader)
	if !ok {
		t.Skip("the provider keeps no output")
	}
	return func() io.Reader {
		log, err := reader.ReadLog(t.Context(), c.host(), jobA, providers.LogOptions{Tail: -1, Follow: true})
		if err != nil {
			return strings.NewReader(err.Error())
		}
		t.Cleanup(func() { _ = log.Close() })
		return log
	}
}

func wantLines(t *testing.T, when string, log io.Reader, lines int) {
	var want []byte
	for n := range lines {
		want = fmt.Appendln(want, n+1)
	}
	if got, err := io.ReadAll(log); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s: read %d bytes, want %d: %.80q, %v", when, len(got), len(want), got, err)
	}
}

func jobStartsOnce(t *testing.T, c computeCase) {
	follow := c.follower(t)
	c.ensure(t, 1, jobA)
	var calls sync.WaitGroup
	calls.Go(func() { wantLines(t, "before the start", follow(), 1) })
	for range 4 {
		node := c.other(t).Provider
		calls.Go(func() {
			if _, err := node.Start(t.Context(), fence(1), c.host(), jobA); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	c.start(t, 2, jobA)
	c.remove(t, 2, jobA)
	wantLines(t, "after the removal", follow(), 1)
}

func jobIsFollowed(t *testing.T, c computeCase, lines int) {
	follow := c.follower(t)
	c.ensure(t, 1, jobA)
	early := make(chan io.Reader, 1)
	go func() { early <- follow() }()
	c.start(t, 1, jobA)
	logs := map[string]io.Reader{"before the start": <-early, "after the start": follow()}
	c.eventually(t, jobA, providers.MachineStopped)
	c.remove(t, 1, jobA)
	for when, log := range logs {
		wantLines(t, when, log, lines)
	}
}
