package v1

import (
	"slices"
	"sort"
	"sync"

	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/fsm"
)

// past has the parts of the event log that watchers read lately, encoded, the last one read
// first. After a node has ended, its watchers all begin at old events at another node.
type past []pastPart

// pastPart has the events from first to last.
type pastPart struct {
	first, last uint64
	encoded     func() []encodedEvent // encodes them in the first call
}

const (
	// partSize is the most events that a watcher that is behind gets at once.
	partSize = 256
	maxParts = recentEvents / partSize
)

// part returns the part that has the event after an index, up to the newest event.
func (p *past) part(v fsm.View, open redact.Opener, index, newest uint64) func() []encodedEvent {
	first := index/partSize*partSize + 1
	last := min(first+partSize-1, newest)
	at := slices.IndexFunc(*p, func(known pastPart) bool { return known.first == first })
	var found pastPart
	if at >= 0 {
		found = (*p)[at]
		*p = slices.Delete(*p, at, at+1)
	}
	if found.last < last {
		found = pastPart{first, last, sync.OnceValue(func() []encodedEvent { return encodePart(v, open, first, last) })}
	}
	*p = slices.Insert(*p, 0, found)
	*p = (*p)[:min(len(*p), maxParts)]
	return found.encoded
}

func encodePart(v fsm.View, open redact.Opener, first, last uint64) (events []encodedEvent) {
	redactor := redact.New(v.Reader, open)
	for e := range v.Events(first - 1) {
		if e.Index > last {
			break
		}
		events = append(events, encode(redactor.Event(e)))
	}
	return events
}

// eventsAfter returns the events with a higher index. The indexes have no gaps.
func eventsAfter(events []encodedEvent, index uint64) []encodedEvent {
	return events[sort.Search(len(events), func(i int) bool { return events[i].index > index }):]
}
