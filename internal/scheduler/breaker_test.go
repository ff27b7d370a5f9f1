package scheduler

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

// A listing ends a long pause early, so a call that waits must notice that.
func TestCallsDoNotSleepThroughTheWholePauseOfABreaker(t *testing.T) {
	tier.Long(t)
	var b breaker
	for range 2 * breakerLimit { // as many calls fail at the same time
		b.done(false)
	}
	if wait := b.wait(); wait <= 0 || wait > breakerFirst {
		t.Errorf("wait %s, want at most %s", wait, breakerFirst)
	}
	b.listed()
	if wait := b.wait(); wait <= 0 || wait > breakerFirst {
		t.Errorf("after a listing: wait %s, want at most %s", wait, breakerFirst)
	}
}
