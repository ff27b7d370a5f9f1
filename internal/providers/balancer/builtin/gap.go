package builtin

import (
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
)

// An exclusive group stops its instance before it starts the next, in a deploy, a rollback or a backup. This file holds
// requests during that gap. A node recognizes it by itself: a target that it finds healthy starts to drain. One that
// has crashed never drains, and one on a silent host is not healthy.

const (
	// gapHoldTimeout is how long one request is held in a gap.
	gapHoldTimeout = 30 * time.Second
	// maxGap is how long after the start of a gap requests are held at all.
	maxGap = time.Minute
	// streamGrace is how long streams and upgraded connections prolong the drain. A short response without a length
	// cannot be told from a stream, and ends in that time.
	streamGrace = 2 * time.Second
)

// followGaps starts and ends gaps. It precedes the change to the next targets, so that no request falls between the
// old target and the hold. p.mu is held.
func (p *pool) followGaps(next []providers.Target) {
	changed := false
	for _, g := range p.groups {
		if !g.HasGaps {
			continue
		}
		leaves, isHealthy := p.findLeaving(g.UID, next)
		switch {
		case !leaves:
			continue
		case isHealthy:
			p.gaps[g.UID] = time.Now()
			time.AfterFunc(streamGrace, p.bell.ring)
			time.AfterFunc(maxGap, p.endLongGaps)
		default:
			delete(p.gaps, g.UID)
		}
		changed = true
	}
	if changed {
		p.routeGroups()
	}
}

// findLeaving reports whether an admitted target of the group stops serving, and whether it drains in good health.
func (p *pool) findLeaving(group string, next []providers.Target) (leaves, isHealthy bool) {
	for key, t := range p.targets {
		if t.group != group || !t.admitted.Load() || t.draining.Load() {
			continue
		}
		at := slices.IndexFunc(next, func(given providers.Target) bool { return keyOf(given) == key })
		switch {
		case at < 0:
			leaves = true
		case next[at].Drain:
			leaves = true
			passes := !next[at].Unhealthy && !t.down.Load()
			isHealthy = isHealthy || passes // one of its ports is enough
		}
	}
	return leaves, isHealthy
}

// endLongGaps ends the holding for gaps and for new prefixes after maxGap.
func (p *pool) endLongGaps() {
	p.mu.Lock()
	defer p.mu.Unlock()
	isOver := func(_ string, start time.Time) bool { return time.Since(start) >= maxGap }
	maps.DeleteFunc(p.gaps, isOver)
	maps.DeleteFunc(p.newPrefixes, isOver)
	p.routeGroups()
}

// groupsWithGaps returns the groups, with a hold timeout for those in a gap or with a new prefix. p.mu is held.
func (p *pool) groupsWithGaps() []Group {
	groups := slices.Clone(p.groups)
	for n, g := range groups {
		_, isInGap := p.gaps[g.UID]
		_, hasNewPrefix := p.newPrefixes[g.UID]
		isReplaced := isInGap && g.HasGaps
		awaitsTarget := isReplaced || hasNewPrefix
		if awaitsTarget && g.HoldTimeout == 0 {
			groups[n].HoldTimeout = gapHoldTimeout
		}
	}
	return groups
}

// openForDrain returns the open requests that the target's drain waits for. p.mu is held.
func (p *pool) openForDrain(t *target) int32 {
	open := t.reportedOpen()
	start, isInGap := p.gaps[t.group]
	if isInGap && t.draining.Load() && time.Since(start) >= streamGrace {
		return open - t.streams.Load()
	}
	return open
}

// closeEndlessInGap closes the endless streams of a target that has left the pool. A program that stops gracefully
// would wait for them until it is killed. Other responses without a length may still end. p.mu is held.
func (p *pool) closeEndlessInGap(t *target) {
	if _, isInGap := p.gaps[t.group]; isInGap {
		t.endless.closeAll()
	}
}

// markStream counts the current attempt as a stream until unmarkStream.
func (x *exchange) markStream(response *http.Response) {
	x.isStream = true
	x.target.streams.Add(1)
	x.isEndless = response.StatusCode == http.StatusSwitchingProtocols || isEventStream(response)
	if x.isEndless {
		x.target.endless.add(x.conn.tcp)
	}
}

// unmarkStream has to precede the reuse of the connection.
func (x *exchange) unmarkStream() {
	if x.isEndless {
		x.isEndless = false
		x.target.endless.remove(x.conn.tcp)
	}
	if x.isStream {
		x.isStream = false
		x.target.streams.Add(-1)
	}
}
