package builtin

import (
	"sync"
	"time"
)

const (
	// Requests count as streams when none has begun or ended on the witness for this long beyond the objective.
	witnessStreamTime = 10 * time.Second
	// A free witness passes one of so many turns, or it would always get the same one of requests that come in a cycle.
	passEvery = 8
)

// witnessLoad follows this node's requests on a target, which may become the witness while it has some.
type witnessLoad struct {
	mu        sync.Mutex
	last      uint64 // the number of the newest request
	forgotten uint64 // requests up to this number are not in open
	open      int
	reserved  bool // for a request that is about to begin
	changed   time.Time
	turns     uint64
}

// reserve reports whether the witness is free and takes this turn.
func (s *witnessLoad) reserve(objective time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	occupied := s.reserved || s.open > 0
	if occupied && time.Since(s.changed) < objective+witnessStreamTime {
		return false
	}
	s.turns++
	s.forgotten, s.open, s.changed = s.last, 0, time.Now()
	s.reserved = s.turns%passEvery != 0
	return s.reserved
}

// enter returns the number with which a request leaves, and whether it has the witness to itself.
func (s *witnessLoad) enter(now time.Time) (number uint64, alone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last++
	s.open++
	alone, s.reserved, s.changed = s.reserved, false, now
	return s.last, alone
}

func (s *witnessLoad) leave(number uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if number > s.forgotten {
		s.open, s.changed = s.open-1, time.Now()
	}
}

// scoring is an attempt on a target of a group with an objective, or zero.
type scoring struct {
	board  *scoreboard
	begin  time.Time
	number uint64
	alone  bool
}

func (x *exchange) endScoring() {
	if x.scoring.board != nil {
		x.target.witnessLoad.leave(x.scoring.number)
		x.scoring = scoring{}
	}
}

// isWitness is false for a target that keeps its clients, since it cannot pass their requests on.
func (t *target) isWitness() bool {
	s := t.board.Load()
	return s != nil && s.Witness == t.key.instance && !t.keepsClients.Load()
}

// spareWitness is take without t, if t is a witness that passes its turn. With nil and false, the request is t's.
func (r *route) spareWitness(t *target, l lane, pref preference) (other *target, busy bool) {
	s := t.board.Load()
	if s == nil || !t.isWitness() {
		return nil, false
	}
	pref.tried = append(append(make([]*target, 0, maxAttempts), pref.tried...), t)
	peer := l.targets.from(0, pref.tried)
	isNeeded := peer == nil || peer.rank() > t.rank()
	isShielded := s.IsSwamped && len(l.targets) > 1
	if isNeeded && !isShielded {
		return nil, false // other nodes may need it too, so it proves nothing
	}
	if s.SendsToWitness && t.witnessLoad.reserve(s.Latency) {
		return nil, false
	}
	if peer == nil {
		return nil, !r.hasConcurrency.Load() // there the request would wait in vain, and a limit shields the witness
	}
	return r.take(pref)
}
