package builtin

import (
	"maps"
	"sync"
	"time"
	"weak"
)

const (
	// Requests count as streams when none has begun or ended on the witness for this long beyond the objective.
	seatPatience = 10 * time.Second
	// A free witness passes one of so many turns, or it would always get the same one of requests that come in a cycle.
	passEvery = 8
)

// seats has one seat for each instance, whatever its pools and ports, as long as a target or a request refers to it.
type seats struct {
	mu  sync.Mutex
	all map[string]weak.Pointer[seat]
}

func (s *seats) of(instance string) *seat {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.all[instance].Value()
	if found == nil {
		if s.all == nil {
			s.all = map[string]weak.Pointer[seat]{}
		}
		found = &seat{}
		s.all[instance] = weak.Make(found)
	}
	return found
}

func (s *seats) prune() {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.all, func(_ string, p weak.Pointer[seat]) bool { return p.Value() == nil })
}

// seat follows this node's requests on an instance, which may become the witness while it has some.
type seat struct {
	mu        sync.Mutex
	last      uint64 // the number of the newest request
	forgotten uint64 // requests up to this number are not in open
	open      int
	reserved  bool // for a request that is about to begin
	changed   time.Time
	turns     uint64
}

// reserve reports whether the witness is free and takes this turn.
func (s *seat) reserve(objective time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	occupied := s.reserved || s.open > 0
	if occupied && time.Since(s.changed) < objective+seatPatience {
		return false
	}
	s.turns++
	s.forgotten, s.open, s.changed = s.last, 0, time.Now()
	s.reserved = s.turns%passEvery != 0
	return s.reserved
}

// stay is an attempt on an instance of a group with an objective, or zero.
type stay struct {
	*scoring
	number   uint64
	begin    time.Time
	reserved bool
}

func (s *scoring) beginStay(now time.Time) stay {
	if s == nil {
		return stay{}
	}
	s.seat.mu.Lock()
	defer s.seat.mu.Unlock()
	s.seat.last++
	s.seat.open++
	begun := stay{s, s.seat.last, now, s.seat.reserved}
	s.seat.reserved, s.seat.changed = false, now
	return begun
}

// isWitnessed reports whether the request has had the witness to itself, or for so long that it was forgotten.
func (s *stay) isWitnessed() bool {
	if !s.reserved {
		return false
	}
	s.seat.mu.Lock()
	defer s.seat.mu.Unlock()
	return s.number == s.seat.last || s.number <= s.seat.forgotten
}

func (s *stay) end() {
	if s.scoring == nil {
		return
	}
	s.seat.mu.Lock()
	defer s.seat.mu.Unlock()
	if s.number > s.seat.forgotten {
		s.seat.open--
		s.seat.changed = time.Now()
	}
	*s = stay{}
}

// spareWitness is take without t, if t is a witness that passes its turn. With nil and false, the request is t's.
func (r *route) spareWitness(t *target, tried []*target) (other *target, busy bool) {
	s := t.scoring.Load()
	if s == nil || s.Witness != t.key.instance {
		return nil, false
	}
	without := append(append(make([]*target, 0, maxAttempts), tried...), t)
	if peer := r.live.Load().from(0, without); peer == nil || peer.rank() > t.rank() {
		return nil, false // other nodes may need it too, so it proves nothing
	}
	if s.SendsToWitness && s.seat.reserve(s.Latency) {
		return nil, false
	}
	return r.take(without)
}
