package days

import (
	"context"
	"math"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	longestTask = 25 * time.Minute
	// maxBacklog makes the producers wait, so that even a small group has empty nights.
	maxBacklog = 40
	// secondQueue is the load rule's source after a move. Both sources measure the queue that gets the new tasks.
	secondQueue = "second-queue"
)

// queue has the tasks, as their durations. Their arrivals do not depend on what AS does.
type queue struct {
	arrivals    dice
	peakPerHour float64
	longOneIn   int
	waiting     []time.Duration
	former      []time.Duration // left behind by a move
	done, cut   int
}

func drawQueue(r dice) queue {
	return queue{arrivals: r, peakPerHour: pick(r, 8., 15, 30), longOneIn: pick(r, 2, 3, 8)}
}

// produce adds the tasks of one tick: a wave from 06:00 to 22:00, and a few bursts a day.
func (d *days) produce() {
	q := &d.queue
	hour := time.Since(time.Now().Truncate(day)).Hours()
	perHour := q.peakPerHour * math.Sin(math.Pi*(hour-6)/16)
	count := 0
	if q.arrivals.Float64() < perHour*tick.Hours() {
		count = 1
	}
	if q.arrivals.oneIn(int(6 * time.Hour / tick)) {
		count = pick(q.arrivals, 10, 20, 40)
		d.logf("a burst of %d tasks", count)
	}
	for range count {
		task := q.arrivals.minutes(1, 2, 3)
		if q.arrivals.oneIn(q.longOneIn) {
			task = pick(q.arrivals, 10*time.Minute, longestTask)
		}
		if len(q.waiting) < maxBacklog {
			q.waiting = append(q.waiting, task)
		}
	}
}

// metric is the value that rules and alarms read. Some queues cannot count their running tasks.
func (d *days) metric() int {
	if d.program.countsRunning {
		return len(d.queue.waiting) + count(d.existing, func(w *worker) bool { return w.isBusy() && !d.readsFormerQueue(w) })
	}
	return len(d.queue.waiting)
}

func (d *days) readsFormerQueue(w *worker) bool { return w.version < d.files.queueVersion }

// backlogOf returns the tasks that wait in the worker's queue.
func (d *days) backlogOf(w *worker) *[]time.Duration {
	if d.readsFormerQueue(w) {
		return &d.queue.former
	}
	return &d.queue.waiting
}

// queueSource is the metric source.
type queueSource struct{ d *days }

func (queueSource) TakesQueries() bool { return false }

func (s queueSource) Query(context.Context, string) (float64, error) {
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	if isAhead(s.d.blindUntil) {
		return 0, providers.Errorf(providers.Unavailable, "the queue's exporter is down")
	}
	s.d.sampled = s.d.metric()
	if s.d.sampled > 0 {
		s.d.workTime = time.Now()
	}
	return float64(s.d.sampled), nil
}
