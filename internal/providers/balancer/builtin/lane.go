package builtin

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"
	"sync/atomic"
)

// tag names a lane. It is a hash, so all nodes agree on it, and it tells a client nothing. 0 names none.
type tag uint64

func tagOf(names ...string) tag {
	sum := sha256.Sum256([]byte(strings.Join(names, "\n")))
	return tag(binary.BigEndian.Uint64(sum[:]))
}

// preference says which targets may take a request. The zero value allows all.
type preference struct {
	tried      []*target
	home       tag // the lane that the request stays in while that can serve it
	stickiness stickiness
}

// stickiness is how firmly a request stays in its lane.
type stickiness uint8

const (
	stickyLoose stickiness = iota // it leaves a lane whose targets have just failed an attempt
	stickyFirm                    // it leaves only if they are unhealthy, or have failed this request
	stickyOnly                    // the same, but then it has no target
)

// lane is targets that take turns: all of a route, those of a version, or one instance.
type lane struct {
	targets rotation
	cursor  *atomic.Uint64
	isExact bool // its targets may be draining, and pass no turn to a peer
}

// newLane returns a lane whose first turn depends on start, since lanes are made anew with each change of the pool.
func newLane(targets []*target, start uint64) lane {
	weights := make([]int32, len(targets))
	for n, t := range targets {
		weights[n] = t.weight.Load()
	}
	l := lane{targets: newRotation(targets, weights), cursor: new(atomic.Uint64)}
	l.cursor.Store(start)
	return l
}

// laneFor returns the lane from which the request gets its next target.
func (r *route) laneFor(pref preference) lane {
	if pref.home != 0 {
		home := r.affinities.Load().lane(pref.home)
		if slices.ContainsFunc(home.targets, pref.staysFor) {
			return home
		}
	}
	if pref.stickiness == stickyOnly {
		return lane{cursor: &r.cursor}
	}
	return lane{targets: *r.live.Load(), cursor: &r.cursor}
}

// staysFor reports whether the target is a reason to stay in its lane. One that this node has not admitted yet is: the
// client comes from a node whose check has passed earlier.
func (pref preference) staysFor(t *target) bool {
	hasFallenIll := t.down.Load() && t.admitted.Load()
	leavesBroken := t.draining.Load() && t.gate.failsMost()
	if hasFallenIll || leavesBroken || t.marked.Load() || slices.Contains(pref.tried, t) {
		return false
	}
	return pref.stickiness != stickyLoose || !t.isSkipped()
}

// leastLoaded is target.leastLoaded within the lane.
func (l lane) leastLoaded(t *target, from uint64, tried []*target, poolLimit int) *target {
	if l.isExact {
		return t
	}
	return t.leastLoaded(from, tried, poolLimit)
}

// homes counts the requests of a queue by the home that they prefer, so that a full lane does not block the others.
type homes map[tag]int

func (h homes) add(pref preference, n int) {
	h[pref.home] += n
	if h[pref.home] == 0 {
		delete(h, pref.home)
	}
}

// hasQueueFor reports whether requests wait for the lane.
func (r *route) hasQueueFor(home tag) bool {
	if r.hasConcurrency.Load() {
		return r.queue.waitsFor(home)
	}
	return r.fixedQueue != nil && r.fixedQueue.waitsFor(home)
}

// fullLanes are the homes in which one pass through a queue has found no place.
type fullLanes []tag

func (f fullLanes) has(pref preference) bool { return slices.Contains(f, pref.home) }

// with notes that the request has found no place. That says nothing about others if it avoids some targets.
func (f fullLanes) with(pref preference) fullLanes {
	if len(pref.tried) > 0 {
		return f
	}
	return append(f, pref.home)
}

// areAll reports whether the rest of the queue need not be read.
func (f fullLanes) areAll(waiting homes) bool { return len(f) == len(waiting) }
