package plan

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// A relay is a proxy on a host that forwards the connections for a service name to its targets, the instances of a group. This
// file decides whether the network path from a relay to one target is broken, as by a firewall between their hosts. It is broken
// if the relay's connection attempts keep failing although the leader can connect to the target. The leader learns of the
// attempts from periodic readings of the relay's counters, which count begun and failed attempts, but no successes.

// PathMemory is how long a failed attempt counts against a path. It expires because a path without clients cannot show a
// recovery.
const PathMemory = 2 * time.Minute

// maxExcuses bounds how often in a row a suspect path is cleared by an attempt that has merely not failed. That attempt may be a
// client's lasting connection, but its client may also have given up.
const maxExcuses = 3

type pathState int

// A relay also fails while its target restarts. So a path is broken only if the leader connects to the target (pathReached), a
// later reading passes (pathSuspect), the relay fails again, and the leader connects once more (pathBroken).
const (
	pathWorks   pathState = iota
	pathReached           // by the leader; the next reading may still count failures from before that
	pathSuspect
	pathBroken
)

// Path is what the counters of a relay have shown about its way to one target. The zero value has no reading yet.
type Path struct {
	state       pathState
	last        *providers.NameAttempts
	failureTime autoscaling.Time
	// wasClean is set if the last reading had new attempts, and no failure. Those attempts may still have been under way, so they
	// count as successes only if the next reading has no failure either.
	wasClean bool
	// unfailed is Begun minus Failed from before the present failures. A rise above it shows an attempt that may have connected.
	unfailed int64
	excuses  int
}

// After returns the path after a reading. If needsProbe is set, the leader has to try the target, and call Probed.
// That happens only a few times until the path has worked again, since some servers count such connections as errors.
func (p Path) After(reading providers.NameAttempts, now autoscaling.Time) (next Path, needsProbe bool) {
	unfailed := reading.Begun - reading.Failed
	if p.last == nil || reading.Begun < p.last.Begun { // the relay has started anew
		return Path{last: &reading, unfailed: unfailed}, false
	}
	begun := reading.Begun - p.last.Begun
	failed := reading.Failed - p.last.Failed
	next = p
	next.last = &reading
	next.wasClean = begun > 0 && failed == 0
	mayHaveReconnected := begun == 0 && failed == 0 && unfailed > p.unfailed
	switch {
	case p.wasClean && failed == 0:
		next.state = pathWorks
		next.excuses = 0
	case p.state == pathReached:
		next.state = pathSuspect
	case p.state == pathSuspect && mayHaveReconnected && p.excuses < maxExcuses:
		next.state = pathWorks
		next.excuses++
	case failed > 0 && 2*failed >= begun: // an attempt that is under way, or abandoned by its client, counts as no failure
		next.failureTime = now
		needsProbe = p.state != pathBroken
	}
	if next.state == pathWorks && failed == 0 {
		next.unfailed = unfailed
	}
	return next, needsProbe
}

// Probed returns the path after the leader has tried the target. If the target refuses the leader too, the path is not to blame.
func (p Path) Probed(accepts bool) Path {
	switch {
	case !accepts:
		p.state = pathWorks
	case p.state == pathWorks:
		p.state = pathReached
	default:
		p.state = pathBroken
	}
	return p
}

// HasFailed reports whether attempts have failed recently, for whatever reason.
func (p Path) HasFailed(now autoscaling.Time) bool {
	return p.failureTime != 0 && now.Sub(p.failureTime) < PathMemory
}

// IsBroken reports whether the relay fails to reach a target that listens.
func (p Path) IsBroken(now autoscaling.Time) bool { return p.state == pathBroken && p.HasFailed(now) }
