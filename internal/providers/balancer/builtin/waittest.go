package builtin

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

// A wait test measures how long a request would wait inside an instance, and so finds the target's concurrency limit.
// It connects, closes its sending side, and times how long the server takes to close. That runs no code of the
// application: a slow database delays it only if all workers are held.

const (
	// testTimeout ends a test of a target that has a measured limit.
	testTimeout = 10 * time.Second
	// A server that lets ignoredTests in a row time out while it serves requests never closes an empty connection. One
	// timeout proves nothing: a server may prefer its open connections for that long.
	ignoredTests = 3
)

// waitTest is the state of a target's tests. The gate's mutex guards it.
type waitTest struct {
	running    bool // or pausing after its end
	number     uint64
	began      time.Time
	stillOpen  int // requests that were sent before it began
	overtaking int // requests that were sent after it began, and have got a response

	// check replaces the empty connection while the queue is behind a proxy in the instance, which closes immediately.
	check        *HealthCheck
	fastestCheck time.Duration // 0: none has passed
	timeouts     int           // in a row
}

func (w *waitTest) requestEnded(t ticket, responded bool) {
	if t.test != w.number {
		w.stillOpen--
	} else if responded && w.check == nil { // a proxy may serve files by itself, which says nothing about the program
		w.overtaking++
	}
}

// end returns the result of the running test, which had this many requests ahead of it.
func (w *waitTest) end(open int, err error) overload.WaitTest {
	w.timeouts++
	if !errors.Is(err, probe.ErrTimeout) {
		w.timeouts = 0
	}
	return overload.WaitTest{Open: open, StillOpen: w.stillOpen, Took: time.Since(w.began), Overtaking: w.overtaking}
}

// claimTest reports whether the caller is to start a test. A target has one at a time. g.mu is held.
func (g *gate) claimTest() bool {
	if !g.isAuto() {
		g.wanted.Store(false)
		return false
	}
	if g.test.running {
		return false
	}
	g.test.running = true
	return true
}

// beginTest returns the number of requests that are ahead of the test, and how to run it.
func (g *gate) beginTest() (open int, check *HealthCheck, timeout time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.test.number++
	g.test.began = time.Now()
	g.test.stillOpen = g.sent
	g.test.overtaking = 0
	if g.measured.Requests == 0 {
		return g.sent, nil, overload.SlowTest
	}
	return g.sent, g.test.check, testTimeout
}

// testStalls stops the requests, unless they get past the test.
func (g *gate) testStalls() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.test.overtaking == 0 {
		g.measured = g.measured.Stalled()
		g.publishLimit()
	}
}

// endTest sets the limit by the result of a test, and returns the pause before the next one.
func (g *gate) endTest(open int, check *HealthCheck, err error) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	before := g.measured
	result := g.test.end(open, err)
	hasWaited := before.Requests > 0 && open > 0 && result.Took > before.Lowest+overload.Tolerance
	if hasWaited {
		g.history.fullAt = time.Now()
	}
	if check != g.test.check { // the result is one of the other kind of test
		return 0
	}
	if check == nil {
		g.followEmptyConnection(result, err)
	} else {
		g.followCheckTest(result, err)
	}
	g.publishLimit()
	if !errors.Is(err, probe.ErrTimeout) || g.measured.Requests == 0 {
		g.restartDeadline(time.Now())
	}

	hasGrown := g.measured.Requests > before.Requests
	wasIdle := open == 0 && err == nil
	switch {
	case hasGrown || wasIdle:
		return 0
	case check != nil:
		return overload.TestPause + checkTestShare*g.measured.Lowest
	}
	return overload.TestPause
}

// followEmptyConnection sets the measured limit after such a test. g.mu is held.
func (g *gate) followEmptyConnection(result overload.WaitTest, err error) {
	ignoresTests := result.Overtaking > 0 && g.test.timeouts >= ignoredTests
	if ignoresTests {
		g.measured = overload.Limit{}
	} else if err == nil {
		g.measured = g.measured.After(result)
	}
}

// allowTest lets the next request that finds the gate full start a test.
func (g *gate) allowTest() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.test.running = false
	g.wanted.Store(false)
}

// startTest runs a test that was claimed. The channel is closed when the target has its new limit.
func (p *pool) startTest(t *target) <-chan struct{} {
	ended := make(chan struct{})
	started := p.background.start(func(ctx context.Context) {
		pause := p.runTest(ctx, t)
		close(ended)
		if pause > 0 {
			p.wakeQueuesOf(t)
			_ = providers.Pause(ctx, pause) // ends early when the node stops
		}
		t.gate.allowTest()
		p.wakeQueuesOf(t) // a request that still finds the gate full starts the next test
	})
	if !started {
		t.gate.allowTest()
		close(ended)
	}
	return ended
}

func (p *pool) runTest(ctx context.Context, t *target) (pause time.Duration) {
	hadLimit := t.gate.measuredLimit() > 0
	open, check, timeout := t.gate.beginTest()
	result := make(chan error, 1)
	go func() {
		if check == nil {
			result <- probe.Closes(ctx, t.hostPort, timeout)
		} else {
			result <- probe.Check(ctx, t.hostPort, check.request(), timeout)
		}
	}()
	stall := time.NewTimer(overload.SlowTest)
	defer stall.Stop()
	var err error
	select {
	case err = <-result:
	case <-stall.C:
		t.gate.testStalls()
		err = <-result
	}
	pause = t.gate.endTest(open, check, err)
	if !hadLimit || t.gate.measuredLimit() == 0 {
		inheritLimits(t.siblings())
	}
	return pause
}
