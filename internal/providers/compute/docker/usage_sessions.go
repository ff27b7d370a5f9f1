package docker

import (
	"context"
	"sync"
	"time"
)

// longestSession is for how long a rise in memory is put down to a person's command. A forgotten shell must not hide
// the growth of a database.
const longestSession = 15 * time.Minute

// ownUse tells the memory of a container's program from that of a person's command, such as a shell or a migration,
// which would otherwise set the need of every instance for a week.
type ownUse struct {
	mu       sync.Mutex
	peak     uint64
	riseTime time.Time // since when the use has been above the peak
}

// hasRisenInSession reports whether the use has lately risen during a session. It calls hasSession only after a rise of a
// twentieth.
func (o *ownUse) hasRisenInSession(used uint64, now time.Time, hasSession func() bool) bool {
	o.mu.Lock()
	peak := o.peak
	hasRisen := used > peak+peak/20
	if !hasRisen || o.riseTime.IsZero() {
		o.riseTime = now
	}
	isRecent := now.Sub(o.riseTime) < longestSession
	o.mu.Unlock()
	if !hasRisen {
		return false
	}
	if isRecent && hasSession() {
		return true
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.peak = used
	return false
}

// hasSession reports whether an exec with an open input runs in the container. Checks, dumps and jobs have none.
func (e *engine) hasSession(ctx context.Context, id string) bool {
	c, _ := e.inspect(ctx, id) // without a response, the use counts
	if c == nil {
		return false
	}
	for _, exec := range c.ExecIDs {
		if x, _ := e.inspectExec(ctx, exec); x != nil && x.Running && x.OpenStdin {
			return true
		}
	}
	return false
}
