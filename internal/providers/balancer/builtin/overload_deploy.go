package builtin

import "time"

// A concurrency limit would hide a version that is too slow for its load: it gets only what it can serve, and fails no
// request. This file lets a refresh see that version, at the canary if it can, and otherwise once the queue harms visitors.

// takeForNewVersion takes a target of a new version beyond its measured limit, if that has the turn and only another
// version has a free place. It returns nil otherwise. While all targets are full, requests queue as usual.
func (r *route) takeForNewVersion(pref preference) *target {
	l := r.laneFor(pref)
	cursor := l.cursor.Load() + 1
	t := l.targets.from(cursor, pref.tried)
	if t == nil || !t.keepsItsTurn() {
		return nil
	}
	free, _, _ := r.live.Load().pick(cursor, pref.tried, r.limit)
	if free == nil || free.cohort.Load() == t.cohort.Load() {
		return nil
	}
	t = l.leastLoaded(t, cursor, pref.tried, r.limit)
	if !l.cursor.CompareAndSwap(cursor-1, cursor) || !t.begin(0, false) {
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

// countUnserved counts a request that has failed in the queue as an error of its lane's targets, which take turns at that. A
// slower version completes fewer requests for each of these errors.
func (r *route) countUnserved(pref preference, queuedAt time.Time) {
	if t := r.laneFor(pref).targets.from(r.unserved.Add(1), nil); t != nil {
		t.cohort.Load().count(queuedAt, true)
	}
}
