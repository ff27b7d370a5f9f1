package cloud

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	// maxDenial is how long a platform has to deny a server that is older than its lag.
	maxDenial = 20 * time.Second
	// historyRetention is how long a history outlasts its last use and the lag.
	historyRetention = 15 * time.Minute
)

// tracker sends the requests about servers, and remembers the changes that later reads may miss.
type tracker struct {
	platform Platform
	lag      time.Duration

	mu        sync.Mutex
	histories map[string]*history // by id
}

// history is what this node knows of a server.
type history struct {
	used time.Time

	// When the latest change of each kind returned:
	created, started, labelled, deleted time.Time

	instance  string // in the labels that were written
	isDeleted bool   // the platform has accepted a deletion
	// mayBeStarted is set if an earlier leader may have started it by the time created.
	mayBeStarted bool

	// Each ends when a listing has the server:
	denied  streak // answers of "not found"
	unknown streak // answers that decide nothing, and failures
	omitted streak // answers that show it although the listing lacks it
}

// streak is a row of like answers. The zero value has none.
type streak struct{ first, last time.Time }

func (s *streak) add(at time.Time) {
	if s.first.IsZero() {
		s.first = at
	}
	s.last = at
}

// judge decides what the answer to a request about a server means: the server is there (nil), gone (NotFound) or unknown
// (any other error). asked is when the request began.
func (h *history) judge(id string, answer error, asked time.Time, lag time.Duration) error {
	if answer == nil {
		h.denied = streak{}
	}
	if !isGone(answer) || errors.Is(answer, ErrDeleted) || h.isDeleted {
		return answer
	}
	h.denied.add(asked)
	if until := h.provenAt(lag); asked.Before(until) {
		return unconfirmed(until, "server "+id+" is not found")
	}
	return answer
}

// provenAt returns from when another denial proves that the server is gone.
func (h *history) provenAt(lag time.Duration) time.Time {
	appears, lasts := h.created.Add(lag), h.denied.first.Add(min(lag, maxDenial))
	if appears.After(lasts) {
		return appears
	}
	return lasts
}

// current returns the server without a state from before its start or its deletion.
func (h *history) current(s Server, asked time.Time, lag time.Duration) Server {
	switch {
	case mayMiss(h.deleted, asked, lag):
		s.State = Deleting
	case s.State == Running && h.mayBeStarted && h.started.IsZero():
		h.started = h.created
	case (s.State == Off || s.State == Stopped) && mayMiss(h.started, asked, lag):
		s.State = Starting
		s.PoweredOff = false
		s.IsResumable = false
	}
	return s
}

// mayMiss reports whether a read may show the state from before a change.
func mayMiss(changed, asked time.Time, lag time.Duration) bool {
	return lag > 0 && asked.Before(changed.Add(lag))
}

// with calls fn with the server's history.
func (t *tracker) with(id string, fn func(*history)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.histories[id]
	if h == nil {
		h = &history{}
		t.histories[id] = h
	}
	h.used = time.Now()
	fn(h)
}

// get reads a server by its id.
func (t *tracker) get(ctx context.Context, id string) (Server, error) {
	asked := time.Now()
	s, err := t.platform.Get(ctx, id)
	t.with(id, func(h *history) {
		err = h.judge(id, err, asked, t.lag)
		s = h.current(s, asked, t.lag)
		hasOtherLabels := s.Labels[InstanceLabel] != h.instance || s.IsPartlyLabelled
		if err == nil && hasOtherLabels && mayMiss(h.labelled, asked, t.lag) {
			err = unconfirmed(h.labelled.Add(t.lag), "server "+id+" has other labels than it was given")
		}
		switch {
		case err == nil:
			h.unknown = streak{}
		case isGone(err) && h.isDeleted:
			*h = history{used: h.used, isDeleted: true, deleted: time.Now()} // a deletion may end long after its request
		case isGone(err):
			h.unknown = streak{}
			h.omitted = streak{}
		case !errors.Is(err, providers.ErrBudgetSpent):
			h.unknown.add(asked)
		}
	})
	return s, err
}

// getUnlisted is get for a server that listings lack. It spends no request while the last denial is recent, and another
// one would prove nothing.
func (t *tracker) getUnlisted(ctx context.Context, id string) (s Server, err error) {
	t.with(id, func(h *history) {
		if until := h.provenAt(t.lag); time.Since(h.denied.last) < maxDenial && time.Now().Before(until) {
			err = unconfirmed(until, "server "+id+" is not found")
		}
	})
	if err != nil {
		return s, err
	}
	s, err = t.get(ctx, id)
	if err == nil && s.Labels[InstanceLabel] != "" {
		t.with(id, func(h *history) { h.omitted.add(time.Now()) })
	}
	return s, err
}

// listed corrects the servers of a listing or a lookup that began at the time asked. It leaves out those that were deleted
// within the lag.
func (t *tracker) listed(servers []Server, asked time.Time) []Server {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.histories, func(_ string, h *history) bool { return asked.Sub(h.used) > t.lag+historyRetention })
	current := make([]Server, 0, len(servers))
	for _, s := range servers {
		h := t.histories[s.ID]
		if h == nil {
			current = append(current, s)
			continue
		}
		if mayMiss(h.deleted, asked, t.lag) {
			continue
		}
		h.denied = streak{}
		h.unknown = streak{}
		h.omitted = streak{}
		current = append(current, h.current(s, asked, t.lag))
	}
	return current
}

// noteCreation starts a new history, since a platform may use an id again.
func (t *tracker) noteCreation(id string) {
	t.with(id, func(h *history) { *h = history{used: h.used, created: time.Now()} })
}

// noteSighting counts a server as created now, unless its creation is known.
func (t *tracker) noteSighting(id string) {
	t.with(id, func(h *history) {
		if h.created.IsZero() {
			h.created = time.Now()
			h.mayBeStarted = true
		}
	})
}

func (t *tracker) noteLabels(id string, labels map[string]string) {
	t.with(id, func(h *history) {
		h.labelled = time.Now()
		h.instance = labels[InstanceLabel]
	})
}

// change sends a request that changes a server, and judges its answer.
func (t *tracker) change(id string, request func() error) error {
	asked := time.Now()
	err := request()
	t.with(id, func(h *history) { err = h.judge(id, err, asked, t.lag) })
	return err
}

// start sends a request that starts the server, for the first time or not.
func (t *tracker) start(ctx context.Context, s Server, request func(context.Context, Server) error) error {
	err := t.change(s.ID, func() error { return request(ctx, s) })
	if mayHaveWorked(err) {
		t.noteStart(s.ID)
	}
	return err
}

func (t *tracker) noteStart(id string) {
	t.with(id, func(h *history) { h.started = time.Now() })
}

// outdatedFor returns how long reads may still miss the server's last start or labels.
func (t *tracker) outdatedFor(id string) (left time.Duration) {
	t.with(id, func(h *history) { left = t.lag - min(time.Since(h.started), time.Since(h.labelled)) })
	return left
}

// stop lets Off count as the effect of the request, although it may still be the state from before a start.
func (t *tracker) stop(ctx context.Context, s Server, force bool) error {
	err := t.change(s.ID, func() error { return t.platform.Stop(ctx, s, force) })
	if err == nil {
		t.with(s.ID, func(h *history) {
			h.started = time.Time{}
			h.mayBeStarted = false
		})
	}
	return err
}

func (t *tracker) relabel(ctx context.Context, s Server, labels map[string]string) error {
	err := t.change(s.ID, func() error { return t.platform.Relabel(ctx, s, labels) })
	if mayHaveWorked(err) {
		t.noteLabels(s.ID, labels)
	}
	return err
}

func (t *tracker) delete(ctx context.Context, s Server) error {
	if s.State == Deleting {
		t.with(s.ID, func(h *history) { h.isDeleted = true })
		return nil
	}
	err := t.change(s.ID, func() error { return t.platform.Delete(ctx, s) })
	if err == nil {
		t.with(s.ID, func(h *history) {
			h.isDeleted = true
			h.deleted = time.Now()
		})
	}
	return err
}

// lasting returns the ids of the servers whose streak is at least so long, in order.
func (t *tracker) lasting(least time.Duration, of func(*history) streak) (ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, h := range t.histories {
		if s := of(h); s.last.Sub(s.first) >= least && time.Since(s.last) < historyRetention {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func mayHaveWorked(err error) bool {
	return err == nil || providers.ClassOf(err) == providers.UnknownOutcome
}
