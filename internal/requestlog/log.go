package requestlog

import (
	"sync"
	"time"
)

// These numbers and the size of an entry keep a Log below 16 MiB.
const (
	keptRequests     = 10_000 // of all groups together
	keptFailedOrSlow = 100    // of each group
	maxGroups        = 128    // whose failed or slow requests are kept
)

// Log has the newest requests of all groups, and the newest failed or slow ones of each. It takes its memory as
// requests come, and allocates nothing once it has it.
type Log struct {
	mu           sync.Mutex
	sequence     uint64 // of the last request
	all          ring
	failedOrSlow map[string]*ring // by group
	evictedUntil int64            // a group without a ring has had no failed or slow request after this time
}

// New returns an empty log. Sequence numbers start at the time, so that they go on rising after a restart.
func New(now time.Time) *Log {
	start := now.UnixNano()
	return &Log{
		sequence:     uint64(start),
		all:          ring{lostUntil: start},
		failedOrSlow: make(map[string]*ring, maxGroups),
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
		l.ringOf(r.Group).add(l.sequence, r)
	}
}

// ringOf returns the ring for a group's failed or slow requests.
func (l *Log) ringOf(group string) *ring {
	r := l.failedOrSlow[group]
	if r != nil {
		return r
	}
	if len(l.failedOrSlow) < maxGroups {
		r = &ring{entries: make([]entry, keptFailedOrSlow)}
	} else {
		r = l.evict()
	}
	r.lostUntil = l.evictedUntil
	l.failedOrSlow[group] = r
	return r
}

// evict empties and returns the ring of the group that has had no failed or slow request for the longest time.
func (l *Log) evict() *ring {
	var victim string
	var oldest *ring
	for group, r := range l.failedOrSlow {
		if oldest == nil || r.newest < oldest.newest {
			victim = group
			oldest = r
		}
	}
	delete(l.failedOrSlow, victim)
	l.evictedUntil = max(l.evictedUntil, oldest.newest)
	clear(oldest.entries)
	return oldest
}
