package builtin

import (
	"context"
	"errors"
	"slices"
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
	// An idle target is tested again after idleRetest, for its lowest time, and an unmeasured one after unmeasuredRetest.
	idleRetest       = time.Minute
	unmeasuredRetest = 10 * time.Second
	// A server that lets ignoredTests in a row time out while it serves requests never closes an empty connection. One
	// timeout proves nothing: a server may prefer its open connections for that long.
	ignoredTests = 3
	// firstTestWait is how long a new target's admission waits for its first test.
	firstTestWait = 50 * time.Millisecond
	// checkTestMemory is how long the health check stays a target's test after a request last found the target full.
	checkTestMemory = 5 * time.Minute
	// checkTestTimeouts in a row show that the health path hangs, since a backlog would have been worked off.
	checkTestTimeouts = 12
	// checkTestShare is the inverse of the share of one worker's time that tests by the health check may take.
	checkTestShare = 10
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
	defer g.publishLimit()
	before := g.measured.Requests
	timedOut := errors.Is(err, probe.ErrTimeout)
	g.test.timeouts++
	if !timedOut {
		g.test.timeouts = 0
	}
	ignoresTests := g.test.overtaking > 0 && g.test.timeouts >= ignoredTests
	result := overload.WaitTest{Open: open, StillOpen: g.test.stillOpen, Took: time.Since(g.test.began)}
	result.Overtaking = g.test.overtaking
	hasWaited := before > 0 && open > 0 && result.Took > g.measured.Lowest+overload.Tolerance
	if hasWaited {
		g.history.fullAt = time.Now()
	}
	switch {
	case check != g.test.check: // the result is one of the other kind of test
		return 0
	case check != nil && g.test.timeouts >= checkTestTimeouts:
		g.test.check = nil
		g.test.fastestCheck = 0 // it can become the test again once it has passed
	case ignoresTests:
		g.measured = overload.Limit{}
	case err == nil:
		g.measured = g.measured.After(result)
	case check != nil && !timedOut: // any status shows the wait, but a quick failure is no lowest time
		result.Took = max(result.Took, g.measured.Lowest)
		g.measured = g.measured.After(result)
	}
	switch {
	case g.measured.Requests > before, open == 0 && err == nil:
		return 0
	case check != nil:
		return overload.TestPause + checkTestShare*g.measured.Lowest
	}
	return overload.TestPause
}

// allowTest lets the next request that finds the gate full start a test.
func (g *gate) allowTest() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.test.running = false
	g.wanted.Store(false)
}

// noteCheck follows a health check of this node, and reports whether the caller is to start a test. A check that times
// out while the target falls behind has met a queue that the empty connection does not see, so it becomes the test. So
// does that of a new target whose siblings have such a queue.
func (g *gate) noteCheck(check HealthCheck, took time.Duration, err error, joinsHiddenQueue bool) (starts bool) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	test := &g.test
	passed := err == nil || errors.Is(err, probe.ErrRedirected)
	isFastest := test.fastestCheck == 0 || took < test.fastestCheck
	if passed && isFastest {
		test.fastestCheck = took
	}
	isBehind := g.history.losesClients(now) || g.history.isOutrun(now)
	metQueue := errors.Is(err, probe.ErrTimeout) && isBehind && !g.isFull()
	hidesQueue := metQueue || joinsHiddenQueue
	canBecomeTest := test.check == nil && check.HTTP != "" && test.fastestCheck > 0
	switch {
	case !g.isAuto():
		return false
	case hidesQueue && canBecomeTest:
		test.check = &check
		test.timeouts = 0
		g.history.fullAt = now
		g.measured = overload.Limit{Requests: 1, Lowest: test.fastestCheck}
		g.publishLimit()
	case test.check != nil && now.Sub(g.history.fullAt) > checkTestMemory:
		test.check = nil // the next test lowers the lowest time
	}
	sinceTest := now.Sub(test.began)
	if g.measured.Requests == 0 {
		return passed && sinceTest > unmeasuredRetest && g.claimTest()
	}
	if g.places.Load() == 0 {
		return passed && sinceTest > idleRetest && g.claimTest()
	}
	// Requests below the limit ask for no test, but they may have begun to wait inside the instance.
	checkHasWaited := took > test.fastestCheck+overload.Tolerance
	return checkHasWaited && g.claimTest()
}

func (t *target) isTestedByCheck() bool {
	t.gate.mu.Lock()
	defer t.gate.mu.Unlock()
	return t.gate.test.check != nil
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

// testAfterCheck starts the tests that no request asks for. A new target's first test precedes its admission, or the
// requests that wait would all be sent to it.
func (p *pool) testAfterCheck(ctx context.Context, key targetKey, check HealthCheck, took time.Duration, err error) {
	t := p.find(key)
	if t == nil {
		return
	}
	isNew := !t.admitted.Load()
	joinsHiddenQueue := isNew && err == nil && slices.ContainsFunc(t.siblings(), (*target).isTestedByCheck)
	if !t.gate.noteCheck(check, took, err, joinsHiddenQueue) {
		return
	}
	ended := p.startTest(t)
	if !isNew {
		return
	}
	select {
	case <-ended:
	case <-time.After(firstTestWait):
	case <-ctx.Done():
	}
}
