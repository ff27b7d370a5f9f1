package scheduler

import (
	"context"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// watch has the host listed as soon as its provider notices a change there, and returns a function that ends this.
func (o *observer) watch(ctx context.Context, host string) (end func()) {
	w, ok := o.compute.(providers.Watcher)
	if !ok {
		return func() {}
	}
	ctx, end = context.WithCancel(ctx)
	o.t.calls.Go(func() {
		for ctx.Err() == nil {
			err := w.Watch(ctx, host, func() { o.noticeChange(host) })
			if ctx.Err() == nil {
				o.t.log.Debug("host is not watched", "provider", o.provider, "host", host, "error", err)
			}
			o.unwatched(host)
			_ = providers.Pause(ctx, o.t.Limits.ObserveInterval)
		}
	})
	return end
}

// noticeChange has the host listed soon. Many changes together lead to one listing.
func (o *observer) noticeChange(host string) {
	o.mu.Lock()
	o.changed[host], o.watched[host] = true, true
	o.mu.Unlock()
	o.listSoon()
}

// unwatched has the host listed if it was watched until now: it may have failed.
func (o *observer) unwatched(host string) {
	o.mu.Lock()
	was := o.watched[host]
	o.watched[host] = false
	o.changed[host] = o.changed[host] || was
	o.mu.Unlock()
	if was {
		o.listSoon()
	}
}

// rests reports whether listings can show only what watched hosts tell: no machine is being made or removed, none is
// missing, and no refresh is about to rely on their responses.
func (o *observer) rests(v fsm.View) bool {
	if len(o.watched) == 0 || len(o.inventory.Missing) > 0 {
		return false
	}
	for g := range v.LiveGroups() {
		if !allRest(v.Counts(g.UID)) || isAboutToBeJudged(g, o.t.Now()) {
			return false
		}
	}
	return true
}
