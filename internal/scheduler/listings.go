package scheduler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// watchedHost is a host whose machines are listed repeatedly. The observer's goroutine owns it.
type watchedHost struct {
	id, zone  string
	busy      bool      // a listing is under way
	next      time.Time // the earliest next listing
	early     time.Time // the earliest next listing if something has changed
	late      time.Time // the next listing if the host is watched and at rest
	confirm   time.Time // the earliest next listing that can show that a machine is gone
	idle      time.Time // the next listing if the provider has a budget, and is idle
	allowed   time.Time // the earliest next listing that the budget or the platform allows
	throttled time.Time // since when listings are throttled
	unwatch   func()    // ends watch
	listed    bool      // in this term
	failures  int       // in a row
	silent    time.Time // the end of the first of them

	added     autoscaling.AddedHost
	lostAfter time.Duration
	peers     *peerAnswers
	fenced    time.Time // the last attempt to fence it
	err       error     // of the last listing
}

// isDown reports whether the host counts as unreachable: after failuresUntilDown failures in a
// row, or at once if it was not listed in this term.
func (h *watchedHost) isDown() bool {
	return h.err != nil && (h.failures >= failuresUntilDown || !h.listed)
}

// responds reports whether the last listing succeeded.
func (h *watchedHost) responds() bool { return h.listed && h.err == nil }

// answer is the result of listing one host.
type answer struct {
	host    *watchedHost
	listing providers.Listing
	err     error
	before  fsm.View // from before the listing began
	began   time.Time
	ended   time.Time
	waiting []func() // for this listing
}

// firstPatience is how long the very first listing waits for slow hosts. The instances that wait for it are spread over
// the hosts that it knows.
const firstPatience = 5 * time.Second

// list lists the hosts whose listings are due, all at the same time, and returns the results.
// It waits for an interval at most, or for firstPatience if no host is known yet. A slower host is in a later result.
func (o *observer) list(ctx context.Context) (answers []answer) {
	o.findHosts(ctx)
	pending := o.begin(ctx)
	longest := o.t.Limits.ObserveInterval
	if !o.knowsHosts() {
		longest = max(longest, firstPatience)
	}
	patience := time.NewTimer(longest)
	defer patience.Stop()
	for pending > 0 {
		select {
		case a := <-o.answers:
			if answers = append(answers, a); a.began.Equal(o.round) {
				pending--
			}
		case <-patience.C:
			return answers
		case <-ctx.Done():
			return nil
		}
	}
	for {
		select {
		case a := <-o.answers: // of an earlier round
			answers = append(answers, a)
		default:
			return answers
		}
	}
}

// knowsHosts reports whether the state has hosts of the provider.
func (o *observer) knowsHosts() bool {
	for range o.t.State.View().Hosts(o.provider) {
		return true
	}
	return false
}

// findHosts asks the provider for its hosts. If that fails, the known ones remain.
func (o *observer) findHosts(ctx context.Context) {
	calling, cancel := context.WithTimeout(ctx, o.t.Limits.CallTimeout)
	defer cancel()
	hosts, err := providers.HostsOf(calling, o.compute)
	if o.err = err; err != nil {
		return
	}
	was := o.hosts
	o.hosts = make(map[string]*watchedHost, len(hosts))
	for _, found := range hosts {
		id := text.Line(found.ID)
		h := was[id]
		if h == nil || h.added != found.Added {
			h = &watchedHost{id: id, added: found.Added, peers: new(peerAnswers), unwatch: o.watch(ctx, id)}
		}
		h.zone, h.lostAfter = text.Line(found.Zone), cmp.Or(found.LostAfter, providers.DefaultHostLostAfter)
		o.hosts[id] = h
	}
	for id, h := range was {
		if o.hosts[id] != h {
			h.unwatch()
		}
		if o.hosts[id] == nil && h.added != (autoscaling.AddedHost{}) {
			o.inventory.DropHost(id, o.t.State.View())
		}
	}
}

// begin starts the listings that are due or waited for, and returns their number.
func (o *observer) begin(ctx context.Context) (n int) {
	before := o.t.State.View()
	o.round = time.Now()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.forwardWaiting()
	isGone := func(id string, _ bool) bool { return o.hosts[id] == nil }
	maps.DeleteFunc(o.watched, isGone)
	maps.DeleteFunc(o.changed, isGone)
	rests, idle := o.rests(before), o.isIdle(before)
	for id, h := range o.hosts {
		due := h.next
		switch {
		case h.busy, o.round.Before(h.allowed):
			continue
		case len(o.waiting[id]) > 0:
			due = o.round
		case o.changed[id]:
			due = h.early
		case len(o.inventory.Missing) > 0:
			due = slices.MaxFunc([]time.Time{h.early, h.confirm}, time.Time.Compare)
		case idle && h.responds():
			due = h.idle
		case rests && o.watched[id]:
			due = h.late
		}
		if o.round.Before(due) {
			if o.changed[id] {
				o.listSoon()
			}
			continue
		}
		h.busy = true
		delete(o.changed, id)
		a := answer{host: h, before: before, began: o.round, waiting: o.waiting[id]}
		delete(o.waiting, id)
		n++
		o.t.calls.Go(func() {
			calling, cancel := context.WithTimeout(ctx, o.t.callTimeout(o.compute))
			a.listing, a.err = o.compute.List(calling, id, o.t.fence.Cluster)
			cancel()
			a.listing.Machines = o.t.masker().Machines(a.listing.Machines)
			a.ended = time.Now()
			select {
			case o.answers <- a:
			case <-ctx.Done():
			}
		})
	}
	return n
}

// forwardWaiting lets functions that wait for a host that the provider no longer has wait for another one: no listing
// will ever show its machines.
func (o *observer) forwardWaiting() {
	if o.err != nil || len(o.hosts) == 0 {
		return
	}
	another := slices.Min(slices.Collect(maps.Keys(o.hosts)))
	for id, waiting := range maps.Clone(o.waiting) {
		if o.hosts[id] == nil {
			o.waiting[another] = append(o.waiting[another], waiting...)
			delete(o.waiting, id)
		}
	}
}

// accept records what the results say about the hosts, and returns those of hosts that responded
// from the right store.
func (o *observer) accept(ctx context.Context, answers []answer) (good []answer) {
	view := o.t.State.View()
	for _, a := range answers {
		h := a.host
		h.busy = false
		if o.pace(a) {
			o.repeat(a)
			continue
		}
		if a.err == nil {
			a.err = o.t.checkIncarnations(a.listing.Machines)
		}
		if a.err == nil {
			took := a.ended.Sub(a.began)
			h.next = a.ended.Add(max(o.t.Limits.ObserveInterval, o.pauseAfter(took, listingShare)))
			h.late = a.began.Add(restInterval * o.t.Limits.ObserveInterval) // hosts that were listed together stay together
			h.early = a.ended.Add(max(o.t.Limits.ObserveInterval/4, o.pauseAfter(took, earlyShare)))
			h.confirm = a.began.Add(o.t.Limits.VisibilityLag)
			a.err = o.checkStore(ctx, view, h.id, text.Line(a.listing.Store))
		}
		if a.err == nil {
			good = append(good, a)
		} else {
			o.failed(a)
		}
	}
	if err := o.recordHosts(ctx, view, good); err != nil {
		for _, a := range good {
			a.err = err
			o.failed(a)
		}
		return nil
	}
	for _, a := range good {
		o.t.meter.observed.WithLabelValues("OK").Inc()
		a.host.failures, a.host.err, a.host.listed = 0, nil, true
	}
	return good
}

// failed counts a failed listing against its host.
func (o *observer) failed(a answer) {
	if a.host.failures == 0 {
		a.host.silent = a.ended
	}
	a.host.failures++
	a.host.err = a.err
	o.repeat(a)
}

// repeat keeps the functions that wait for the host's next listing.
func (o *observer) repeat(a answer) {
	o.t.meter.observed.WithLabelValues(string(providers.ClassOf(a.err))).Inc()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.waiting[a.host.id] = append(a.waiting, o.waiting[a.host.id]...)
}
