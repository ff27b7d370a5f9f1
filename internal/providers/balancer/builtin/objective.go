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
	case o.failed:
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

// scoring ties a target to its group's scoreboard.
type scoring struct {
	*scoreboard
	own  *score
	seat *seat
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
		var s *scoring
		if board := boards[g.Group]; board != nil {
			own := cmp.Or(board.byInstance[g.Instance], cmp.Or(old[g.Group], board).byInstance[g.Instance], &score{})
			board.byInstance[g.Instance] = own
			s = &scoring{board, own, p.node.seats.of(g.Instance)}
		}
		p.targets[keyOf(g)].scoring.Store(s)
	}
	p.boards.Store(&boards)
	p.node.seats.prune()
}

func (p *pool) responses() map[string]providers.Responses {
	boards := *p.boards.Load()
	if len(boards) == 0 {
		return nil
	}
	all := make(map[string]providers.Responses, len(boards))
	for group, board := range boards {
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
	case x.stay.scoring == nil:
	case response.StatusCode == http.StatusSwitchingProtocols, isEventStream(response):
		x.stay.end()
	default:
		x.score(response.StatusCode < http.StatusInternalServerError)
	}
}

func (x *exchange) score(served bool) {
	badUpload := x.upload != nil && x.upload.broken.Load()
	if badUpload || x.visit.heldFor > 0 { // held requests reach a cold instance all together
		return
	}
	o := outcome{took: time.Since(x.begin) - x.upload.clientTime()}
	if !served {
		o.abandoned = x.clientLeft()
		o.failed = !o.abandoned
	}
	switch s := x.stay; {
	case x.target == nil:
		x.pool.scoreUnserved(x.visit.route, o)
	case s.isWitnessed():
		o.took -= s.begin.Sub(x.begin)
		s.witness.add(o, s.Latency)
	case s.scoring != nil:
		s.own.add(o, s.Latency)
	}
}
