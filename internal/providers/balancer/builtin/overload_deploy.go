package builtin

import "time"

// A concurrency limit would hide a version that is too slow for its load: it gets only what it can serve, and fails no
// request. This file lets a refresh see that version, at the canary if it can, and otherwise once the queue harms visitors.

// takeForNewVersion takes a target of a new version beyond its measured limit, if that has the turn and only another
// version has a free place. It returns nil otherwise. While all targets are full, requests queue as usual.
func (r *route) takeForNewVersion(tried []*target) *target {
	live := *r.live.Load()
	cursor := r.cursor.Load() + 1
	t := live.from(cursor, tried)
	if t == nil || !t.keepsItsTurn() {
		return nil
	}
	free, _, _ := live.pick(cursor, tried, r.limit)
	if free == nil || free.cohort.Load() == t.cohort.Load() {
		return nil
	}
	t = t.leastLoaded(cursor, tried, r.limit)
	if !r.cursor.CompareAndSwap(cursor-1, cursor) || !t.begin(0) {
		return nil
	}
	t.gate.places.Add(1)
	return t
}

func (t *target) keepsItsTurn() bool {
	c := t.cohort.Load()
	isNew := c != nil && c.isNew
	return isNew && t.gate.isAuto() && t.gate.isFull() && !t.slow.isUnderWay() && !t.isWitness()
}

// countUnserved counts a request that has failed in the queue as an error of the targets, which take turns at that. A
// slower version completes fewer requests for each of these errors.
func (r *route) countUnserved(queuedAt time.Time) {
	if t := r.live.Load().from(r.unserved.Add(1), nil); t != nil {
		t.cohort.Load().count(queuedAt, true)
	}
}
