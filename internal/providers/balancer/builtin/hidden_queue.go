package builtin

import (
	"time"

	"github.com/asctl/as/internal/providers"
)

// A program that takes many more requests than it works on, as one with a pool of connections does, has a queue that no
// wait test sees. This file recognizes such a queue by its harm, so that doctor can propose a concurrency.

// hiddenQueue returns the requests that the target has while most of them wait inside it and clients give up, and the
// number that it probably works on. Both are 0 otherwise. q is the queue of its group in this balancer.
func (g *gate) hiddenQueue(now time.Time, q providers.Queue) (requests, parallel int32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	h := &g.history
	requests = g.places.Load()
	parallel = h.pace.parallel()
	isHarmed := h.losesClients(now)
	if q.Oldest >= hangTime {
		// A limit holds requests back, but it may be that of the threads in front of the pool. Requests above it are
		// left from an earlier one.
		requests = min(requests, g.limit.Load())
		isHarmed = q.GivingUp && h.keepsWaitingAtTopSpeed(now, requests)
	}
	// Long polls lose their clients too, but a target that has never responded within a second shows no queue.
	wasFast := parallel > 0 && h.pace.lowestTime < hangTime.Seconds()
	if !g.isAuto() || !wasFast || !isHarmed || requests <= 2*parallel {
		return 0, 0
	}
	return requests, parallel
}

// keepsWaitingAtTopSpeed reports whether the target responds as often as it ever has, and still needs long for the
// requests that it has. Workers that a slow dependency holds respond less often.
func (h *history) keepsWaitingAtTopSpeed(now time.Time, requests int32) bool {
	rate := float64(h.good.Sum(now, lossSpan)) / secondsOfLossSpan(now)
	needsLong := float64(requests) > rate*hangTime.Seconds()
	return needsLong && rate >= topSpeed*h.pace.highestMean
}
