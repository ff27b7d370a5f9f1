package builtin

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers/probe"
)

// Health checks serve wait tests in two ways. They start the tests that no request asks for. And the check's request
// becomes the test while a proxy in the instance hides the queue from an empty connection.

const (
	// An idle target is tested again after idleRetest, for its lowest time, and an unmeasured one after unmeasuredRetest.
	idleRetest       = time.Minute
	unmeasuredRetest = 10 * time.Second
	// firstTestWait is how long a new target's admission waits for its first test.
	firstTestWait = 50 * time.Millisecond
	// checkTestMemory is how long the health check stays a target's test after a request last found the target full.
	checkTestMemory = 5 * time.Minute
	// checkTestTimeouts in a row show that the health path hangs, since a backlog would have been worked off.
	checkTestTimeouts = 12
	// checkTestShare is the inverse of the share of one worker's time that tests by the health check may take.
	checkTestShare = 10
)

// noteCheck follows a health check of this node, and reports whether the caller is to start a test.
func (g *gate) noteCheck(check HealthCheck, took time.Duration, err error, joinsHiddenQueue bool) (starts bool) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	passed := err == nil || errors.Is(err, probe.ErrRedirected)
	isFastest := g.test.fastestCheck == 0 || took < g.test.fastestCheck
	if passed && isFastest {
		g.test.fastestCheck = took
	}
	if !g.isAuto() {
		return false
	}
	// A check that times out while the target falls behind has met a queue that the empty connection does not see.
	isBehind := g.history.losesClients(now) || g.history.isOutrun(now)
	metQueue := errors.Is(err, probe.ErrTimeout) && isBehind && !g.isFull()
	g.chooseTest(now, check, metQueue || joinsHiddenQueue)
	return g.isTestDue(now, took, passed) && g.claimTest()
}

// chooseTest makes the check the test if the target hides a queue, and until it has not been full for checkTestMemory.
// g.mu is held.
func (g *gate) chooseTest(now time.Time, check HealthCheck, hidesQueue bool) {
	test := &g.test
	canBecomeTest := test.check == nil && check.HTTP != "" && test.fastestCheck > 0
	switch {
	case hidesQueue && canBecomeTest:
		test.check = &check
		test.timeouts = 0
		g.history.fullAt = now
		g.measured = overload.Limit{Requests: 1, Lowest: test.fastestCheck}
		g.publishLimit()
	case test.check != nil && now.Sub(g.history.fullAt) > checkTestMemory:
		test.check = nil // the next test lowers the lowest time
	}
}

// isTestDue reports whether a test is to follow a health check that took this long. g.mu is held.
func (g *gate) isTestDue(now time.Time, took time.Duration, passed bool) bool {
	sinceTest := now.Sub(g.test.began)
	switch {
	case g.measured.Requests == 0:
		return passed && sinceTest > unmeasuredRetest
	case g.places.Load() == 0:
		return passed && sinceTest > idleRetest
	}
	// Requests below the limit ask for no test, but they may have begun to wait inside the instance.
	return took > g.test.fastestCheck+overload.Tolerance
}

// followCheckTest sets the measured limit after a test by the health check. g.mu is held.
func (g *gate) followCheckTest(result overload.WaitTest, err error) {
	switch {
	case g.test.timeouts >= checkTestTimeouts:
		g.test.check = nil
		g.test.fastestCheck = 0 // it can become the test again once it has passed
	case err == nil:
		g.measured = g.measured.After(result)
	case !errors.Is(err, probe.ErrTimeout): // any status shows the wait, but a quick failure is no lowest time
		result.Took = max(result.Took, g.measured.Lowest)
		g.measured = g.measured.After(result)
	}
}

func (t *target) isTestedByCheck() bool {
	t.gate.mu.Lock()
	defer t.gate.mu.Unlock()
	return t.gate.test.check != nil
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
