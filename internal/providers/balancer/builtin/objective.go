package builtin

import (
	"cmp"
	"net/http"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Objective is what a group's latency rule asks of this node. It is zero without such a rule.
type Objective struct {
	Latency        time.Duration
	Witness        string // an instance, or empty
	SendsToWitness bool
	IsSwamped      bool // most requests fail, so the witness stands in for no other target: it would drown too
}

// score counts responses. The lock keeps a report from seeing a part of one.
type score struct {
	mu     sync.Mutex
	counts providers.ResponseCounts
}

// outcome is how a request ended. It is abandoned if its client left without a response.
type outcome struct {
	took              time.Duration
	failed, abandoned bool
}

func (s *score) add(o outcome, objective time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case o.failed, o.abandoned && o.took > objective:
		s.counts.Failed++
		s.counts.Slow++
	case o.took > objective:
		s.counts.Slow++
	case o.abandoned:
		return // it may or may not have become slow
	}
	s.counts.Requests++
}

func (s *score) read() providers.ResponseCounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.counts
}

// scoreboard has the scores of one group in one pool, see providers.Responses. It is replaced, never changed.
type scoreboard struct {
	Objective
	byInstance map[string]*score
	witness    *score
}

// assignScores follows a change of the groups or the targets, and keeps the scores that remain. p.mu is held.
func (p *pool) assignScores() {
	old, boards := *p.boards.Load(), map[string]*scoreboard{}
	for _, g := range p.groups {
		if g.Objective.Latency > 0 && p.config.Mode != ModeTCP {
			was := cmp.Or(old[g.UID], &scoreboard{byInstance: map[string]*score{"": {}}, witness: &score{}})
			boards[g.UID] = &scoreboard{g.Objective, map[string]*score{"": was.byInstance[""]}, was.witness}
		}
	}
	for _, g := range p.given {
		if board := boards[g.Group]; board != nil {
			board.byInstance[g.Instance] = cmp.Or(cmp.Or(old[g.Group], board).byInstance[g.Instance], &score{})
		}
	}
	for _, g := range p.given { // only now, because requests read the boards without a lock
		p.targets[keyOf(g)].board.Store(boards[g.Group])
	}
	p.boards.Store(&boards)
}

func (p *pool) responses() map[string]providers.Responses {
	all := map[string]providers.Responses{}
	for group, board := range *p.boards.Load() {
		counts := make(map[string]providers.ResponseCounts, len(board.byInstance))
		for instance, s := range board.byInstance {
			counts[instance] = s.read()
		}
		all[group] = providers.Responses{ByInstance: counts, Witness: board.witness.read()}
	}
	return all
}

// scoreUnserved counts a request that reached no instance for each group of its route, which may be nil.
func (p *pool) scoreUnserved(r *route, o outcome) {
	if r == nil {
		return
	}
	for _, g := range *r.groups.Load() {
		if board := (*p.boards.Load())[g.UID]; board != nil {
			board.byInstance[""].add(o, board.Latency)
		}
	}
}

// scoreHead counts a request when the head of its response has come.
func (x *exchange) scoreHead(response *http.Response) {
	switch {
	case x.scoring.board == nil:
	case response.StatusCode == http.StatusSwitchingProtocols, isEventStream(response):
		x.endScoring()
	default:
		x.score(response.StatusCode < http.StatusInternalServerError)
	}
}

func (x *exchange) score(served bool) {
	o := outcome{took: time.Since(x.begin)}
	if u := x.upload; u != nil {
		if u.waits.Load() || u.broken.Load() {
			return
		}
		o.took -= time.Duration(u.waited.Load())
	}
	if !served {
		o.abandoned = x.clientLeft()
		o.failed = !o.abandoned
	}
	switch s := x.scoring; {
	case x.heldFor > 0: // held requests reach a cold instance all together
	case x.target == nil:
		x.pool.scoreUnserved(x.route, o)
	case s.alone:
		o.took -= s.begin.Sub(x.begin)
		s.board.witness.add(o, s.board.Latency)
	case s.board != nil:
		s.board.byInstance[x.target.key.instance].add(o, s.board.Latency)
	}
}
