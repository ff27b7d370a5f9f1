package builtin

import (
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

func TestAQueueInsideAnInstanceIsToldFromOtherOverload(t *testing.T) {
	standing := providers.Queue{Oldest: 5 * time.Second, GivingUp: true}
	for name, c := range map[string]struct {
		usualRate, rate int // responses a second
		usualTime       time.Duration
		lost            int64 // clients a second
		places, limit   int32
		queue           providers.Queue
		wantParallel    int32
	}{
		"a pool in an asynchronous program": {
			usualRate: 7, usualTime: 400 * time.Millisecond, lost: 13, places: 65, limit: 128, wantParallel: 3,
		},
		"a pool behind threads that are all taken": {
			usualRate: 7, usualTime: 400 * time.Millisecond, rate: 7, places: 64, limit: 64,
			queue: standing, wantParallel: 3,
		},
		"the same with patient clients": {
			usualRate: 7, usualTime: 400 * time.Millisecond, rate: 7, places: 64, limit: 64,
			queue: providers.Queue{Oldest: 5 * time.Second},
		},
		"threads that a slow database holds": {
			usualRate: 7, usualTime: 400 * time.Millisecond, rate: 2, lost: 3, places: 11, limit: 11, queue: standing,
		},
		"a fast program whose CPU is saturated": {
			usualRate: 300, usualTime: time.Millisecond, rate: 300, places: 31, limit: 31, queue: standing,
		},
		"a backlog from before the limit fell": {
			usualRate: 7, usualTime: 400 * time.Millisecond, rate: 7, lost: 7, places: 60, limit: 2, queue: standing,
		},
		"long polls": {usualRate: 1, usualTime: 20 * time.Second, lost: 5, places: 500, limit: 512},
	} {
		var g gate
		g.configure(autoscaling.ConcurrencyAuto)
		g.places.Store(c.places)
		g.limit.Store(c.limit)
		now := time.Unix(1000, 0)
		pass := func(seconds, rate int, took time.Duration, lost int64) {
			for range seconds {
				for range rate {
					g.history.add(now, http.StatusOK, took)
				}
				g.history.lost.Add(now, lost)
				now = now.Add(time.Second)
			}
		}
		pass(30, c.usualRate, c.usualTime, 0)
		pass(4, c.rate, max(c.usualTime, 6*time.Second), c.lost)
		if _, parallel := g.hiddenQueue(now.Add(-time.Millisecond), c.queue); parallel != c.wantParallel {
			t.Errorf("%s: a concurrency of %d is proposed, want %d", name, parallel, c.wantParallel)
		}
	}
}
