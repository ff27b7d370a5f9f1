package builtin

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
)

// A target that is silent may work on a long request, or hang. This file keeps further requests from waiting behind
// that one.

// notePassedCheck forgets requests that have ended without a response, in case no wait test passes any more.
func (g *gate) notePassedCheck() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.sent == 0 {
		g.overdueAt.Store(0)
	}
}

// restartDeadline follows a sign that a worker was free. A target that no wait test can clear is never overdue. g.mu is
// held.
func (g *gate) restartDeadline(now time.Time) {
	if g.sent == 0 || g.measured.Requests == 0 {
		g.overdueAt.Store(0)
		return
	}
	usual := time.Duration(g.history.pace.lowestTime * float64(time.Second))
	g.overdueAt.Store(now.Add(overload.OverdueAfter(usual)).UnixNano())
}

// isOverdue reports whether the target has been silent for far longer than usual, and no wait test has passed since.
func (g *gate) isOverdue() bool {
	at := g.overdueAt.Load()
	return at != 0 && g.isAuto() && time.Now().UnixNano() > at
}
