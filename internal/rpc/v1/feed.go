package v1

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// encodedEvent is an event as every watcher gets it.
type encodedEvent struct {
	index     uint64
	namespace string
	group     string
	data      []byte
	json      func() []byte // computed once, for the first watcher over HTTP
	// namesGroups is the event if its message names groups that a watcher may not see, or else nil.
	namesGroups *autoscaling.Event
}

// resource returns the group of the event, or what else the event belongs to.
func (e *encodedEvent) resource() string {
	switch {
	case e.group != "":
		return autoscaling.GroupResource(e.namespace, e.group)
	case e.namespace != "":
		return "namespaces/" + e.namespace
	}
	return ""
}

// feed wakes the watchers of events and keeps the newest events encoded, once for all of
// them. Watchers that are further behind share what they read of the past: no watcher has a
// queue.
type feed struct {
	states rpc.States
	open   redact.Opener // may be nil

	mu       sync.Mutex
	watchers int
	sources  map[netip.Addr]int // watchers by source
	recent   []encodedEvent     // indexes without gaps; entries are never changed
	last     uint64             // newest index seen
	past     past
	changed  chan struct{}
	joined   chan struct{} // capacity 1: the first watcher has come
}

// recentEvents bounds what is kept encoded.
const recentEvents = 4096

func newFeed(states rpc.States) *feed {
	return &feed{states: states, sources: map[netip.Addr]int{}, changed: make(chan struct{}), joined: make(chan struct{}, 1)}
}

// run follows the state until ctx ends. Without watchers it sleeps, so that a commit wakes one
// goroutine less.
func (f *feed) run(ctx context.Context) {
	subscription := f.states.Subscribe().OnlyEvents()
	defer subscription.Close()
	f.advance() // a watcher may have joined, and events may have followed, before the subscription
	for {       // ends with ctx
		ready := subscription.Ready
		if !f.watched() {
			ready = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-f.joined:
		case <-ready:
			subscription.Take()
			f.advance()
			f.rest(ctx)
		}
	}
}

func (f *feed) watched() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.watchers > 0
}

// wakeCost is the time that waking one watcher may cost. After the watchers were woken, the
// feed rests as long for each of them, and the next events go out together: calls come
// first.
const (
	wakeCost = 100 * time.Microsecond
	maxRest  = time.Second
)

// rest waits for wakeCost per watcher.
func (f *feed) rest(ctx context.Context) {
	f.mu.Lock()
	pause := min(time.Duration(f.watchers)*wakeCost, maxRest)
	f.mu.Unlock()
	if pause < time.Millisecond {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(pause):
	}
}

// advance encodes the new events, if there are watchers, and wakes them.
func (f *feed) advance() {
	v := f.states.View()
	f.mu.Lock()
	defer f.mu.Unlock()
	newest, done := v.LastEvent(), false
	defer func() {
		if !done { // a panic: watchers read the events as those of the past
			f.recent = nil
		}
		f.last = newest
		close(f.changed)
		f.changed = make(chan struct{})
	}()
	// Another history, a gap, or more than is kept: begin anew.
	if newest < f.last {
		f.past, f.recent, f.last = nil, nil, newest
	}
	if f.last+1 < v.FirstEvent() || newest-f.last > recentEvents || f.watchers == 0 {
		f.recent, f.last = nil, newest
	}
	redactor := redact.New(v.Reader, f.open)
	for e := range v.Events(f.last) {
		f.recent = append(f.recent, encode(redactor.Event(e)))
	}
	if over := len(f.recent) - recentEvents; over > recentEvents {
		f.recent = append([]encodedEvent(nil), f.recent[over:]...)
	}
	done = true
}

// encode never fails. The state holds text; if an event had other strings all the same,
// watchers would get it without them.
func encode(e *autoscaling.Event) encodedEvent {
	m := eventMessage(e)
	bare := &pb.Event{Index: m.GetIndex(), Time: m.GetTime(), Type: m.GetType()}
	data, err := rpc.Marshal(m)
	if err != nil {
		data, _ = proto.Marshal(bare)
	}
	encoded := encodedEvent{index: e.Index, namespace: e.Namespace, group: e.GroupID, data: data}
	if explain.NamesGroups(m.GetMessage()) {
		encoded.namesGroups = new(*e)
	}
	encoded.json = sync.OnceValue(func() []byte {
		line, err := protojson.Marshal(m)
		if err != nil {
			line, _ = protojson.Marshal(bare)
		}
		return line
	})
	return encoded
}

// The most watchers that a node has, in all and from one address.
const (
	maxWatchers       = 4096
	maxSourceWatchers = maxWatchers / 2
)

// join counts a watcher until leave is called, or refuses it.
func (f *feed) join(source netip.Addr) (leave func(), err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.watchers >= maxWatchers || f.sources[source] >= maxSourceWatchers {
		return nil, &autoscaling.Error{
			Reason: autoscaling.LimitExceeded, RetryAfter: rpc.RetryLater,
			Message: fmt.Sprintf("this node has %d watchers, %d of them from %s; the limits are %d and %d: watch at another node, or share a watch",
				f.watchers, f.sources[source], source, maxWatchers, maxSourceWatchers),
		}
	}
	if f.watchers == 0 {
		f.recent, f.last = nil, f.states.View().LastEvent() // the feed has slept
		select {
		case f.joined <- struct{}{}:
		default: // it has not woken since the last one
		}
	}
	f.watchers++
	f.sources[source]++
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.watchers--
		if f.sources[source]--; f.sources[source] == 0 {
			delete(f.sources, source)
		}
	}, nil
}

// after returns events above an index, at most some of them, and a channel that is closed
// when there may be more. It returns OUT_OF_RANGE if the next event is not kept any more.
func (f *feed) after(index uint64) ([]encodedEvent, <-chan struct{}, error) {
	part, changed, err := f.partAfter(index)
	if err != nil {
		return nil, nil, err
	}
	return eventsAfter(part(), index), changed, nil
}

// partAfter returns a function that returns a part of the log with the next event, if there
// is one. It may have to encode the part, so it is called without the lock.
func (f *feed) partAfter(index uint64) (part func() []encodedEvent, changed <-chan struct{}, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	recent := f.recent
	switch {
	case index >= f.last:
		return func() []encodedEvent { return nil }, f.changed, nil
	case len(recent) > 0 && recent[0].index <= index+1:
		return func() []encodedEvent { return recent }, f.changed, nil
	}
	v := f.states.View()
	if err := checkKept(v, index); err != nil {
		return nil, nil, err
	}
	if first := v.FirstEvent(); index+1 < first { // a watch from the beginning
		index = first - 1
	}
	return f.past.part(v, f.open, index, f.last), f.changed, nil
}

// checkKept refuses an index if the next event is not kept any more.
func checkKept(v fsm.View, index uint64) error {
	if first := v.FirstEvent(); index > 0 && index+1 < first {
		return &autoscaling.Error{
			Reason: autoscaling.OutOfRange, Field: "after_index",
			Message: fmt.Sprintf("events before index %d are deleted; read the resources and watch from there", first),
		}
	}
	return nil
}
