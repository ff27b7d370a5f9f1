package builtin

import (
	"errors"
	"time"

	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

// firstPause is the time between the first checks of a new target, so that a target that has just started is soon ready.
// It doubles up to the interval.
const firstPause = 50 * time.Millisecond

// heldPause is the time between checks of a pool's new targets while requests are held for them. No event tells that a
// program has started to listen.
const heldPause = 5 * time.Millisecond

// errExcused is the result of a check that timed out behind the requests of a busy target.
var errExcused = errors.New("the target is busy")

// health is the result of one target's checks.
type health struct {
	state   providers.TargetHealth
	message string
	good    int // successes in a row
	bad     int // failures in a row
	ever    bool
	pause   time.Duration

	redirected bool        // the last check was
	passed     *groupCheck // the last one that has passed
}

// note records the result of a check and reports whether the state changed.
func (h *health) note(err error, check HealthCheck) bool {
	before := h.state
	if errors.Is(err, errExcused) {
		if h.ever {
			return false
		}
		err = nil // a node has seen it pass, and keeps it too busy for the leader's first check
	}
	if h.redirected = errors.Is(err, probe.ErrRedirected); err != nil && !h.redirected {
		h.good, h.message = 0, text.Line(err.Error())
		if h.bad++; h.bad >= check.UnhealthyThreshold {
			h.state = providers.TargetUnhealthy
		}
		return h.state != before
	}
	h.bad, h.message = 0, ""
	if h.good++; !h.ever || h.good >= check.HealthyThreshold {
		h.state, h.ever = providers.TargetHealthy, true
	}
	return h.state != before
}

// next returns the time until the next check.
func (h *health) next(check HealthCheck) time.Duration {
	if h.ever {
		return check.Interval
	}
	h.pause = min(max(2*h.pause, firstPause), check.Interval)
	return h.pause
}
