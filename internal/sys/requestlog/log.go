package requestlog

import (
	"sync"
	"time"
)

// These numbers and the size of an entry keep a Log below 16 MiB.
const (
	keptRequests     = 10_000 // of all groups together
	keptFailedOrSlow = 100    // of each kind, for each group
	maxRings         = 128    // of failed or slow requests
)

// Log has the newest requests of all groups, and the newest failed or slow ones of each. It takes its memory as
// requests come, and allocates nothing once it has it.
type Log struct {
	mu           sync.Mutex
	sequence     uint64 // of the last request
	all          ring
	failedOrSlow map[ringKey]*ring
	evictedUntil int64 // a key without a ring has had no request after this time
}

// ringKey keeps the failed requests of a group apart from its slow ones, or long polls would push them out.
type ringKey struct {
	group     string
	hasFailed bool
}

// New returns an empty log. Sequence numbers start at the time, so that they go on rising after a restart.
func New(now time.Time) *Log {
	start := now.UnixNano()
	return &Log{
		sequence:     uint64(start),
		all:          ring{lostUntil: start},
		failedOrSlow: make(map[ringKey]*ring, maxRings),
		evictedUntil: start,
	}
}

// Add keeps a copy of the request.
func (l *Log) Add(r *Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all.entries == nil {
		l.all.entries = make([]entry, keptRequests)
	}
	l.sequence++
	l.all.add(l.sequence, r)
	if r.isFailedOrSlow() {
		l.ringOf(ringKey{r.Group, r.hasFailed()}).add(l.sequence, r)
	}
}

// ringOf returns the ring for a group's failed or slow requests.
func (l *Log) ringOf(key ringKey) *ring {
	r := l.failedOrSlow[key]
	if r != nil {
		return r
	}
	if len(l.failedOrSlow) < maxRings {
		r = &ring{entries: make([]entry, keptFailedOrSlow)}
	} else {
		r = l.evict()
	}
	r.lostUntil = l.evictedUntil
	l.failedOrSlow[key] = r
	return r
}

// evict empties and returns the ring that has had no request for the longest time.
func (l *Log) evict() *ring {
	var victim ringKey
	var oldest *ring
	for key, r := range l.failedOrSlow {
		if oldest == nil || r.newest < oldest.newest {
			victim = key
			oldest = r
		}
	}
	delete(l.failedOrSlow, victim)
	l.evictedUntil = max(l.evictedUntil, oldest.newest)
	clear(oldest.entries)
	return oldest
}
