package peer

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// ping returns the next ping of a link. It carries all reports if the other node
// leads and does not have them yet.
func (s *Service) ping(l *link) *ping {
	p := &ping{Withheld: s.cfg.Reports == nil || s.cfg.Leader() != l.id}
	if s.cfg.TermEnds != nil {
		p.TermEnds = s.cfg.TermEnds()
	}
	if p.Withheld {
		return p
	}
	reports := slices.SortedFunc(slices.Values(s.cfg.Reports()), func(a, b Report) int { return strings.Compare(a.Pool, b.Pool) })
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.shipped || !slices.EqualFunc(l.reports, reports, sameReport) {
		p.Reports, p.Shipped = reports, true
	}
	return p
}

func sameReport(a, b Report) bool {
	return a.Pool == b.Pool && a.Index == b.Index && a.Requests == b.Requests && a.Errors == b.Errors &&
		a.Unanswered == b.Unanswered &&
		a.Rejected == b.Rejected && maps.Equal(a.Open, b.Open) && slices.Equal(a.Latencies, b.Latencies) &&
		maps.EqualFunc(a.Cohorts, b.Cohorts, sameCohort) && maps.Equal(a.Demand, b.Demand) &&
		maps.EqualFunc(a.Groups, b.Groups, sameGroupTraffic) && maps.EqualFunc(a.Responses, b.Responses, sameResponses) &&
		maps.EqualFunc(a.Queues, b.Queues, sameQueue) && slices.Equal(a.Busy, b.Busy) && slices.Equal(a.Working, b.Working)
}

func sameQueue(a, b Queue) bool {
	return a.Arrivals == b.Arrivals && a.Completed == b.Completed && a.LongWaits == b.LongWaits &&
		slices.Equal(a.Waits, b.Waits) && a.Queued == b.Queued && a.Oldest == b.Oldest &&
		maps.Equal(a.Good, b.Good) && maps.Equal(a.Errors, b.Errors) && maps.Equal(a.Broken, b.Broken) && a.Pinned == b.Pinned &&
		a.GivingUp == b.GivingUp && a.Hidden == b.Hidden && a.Parallel == b.Parallel
}

func sameResponses(a, b Responses) bool {
	return a.Witness == b.Witness && maps.Equal(a.ByInstance, b.ByInstance)
}

func sameGroupTraffic(a, b GroupTraffic) bool {
	return a.Requests == b.Requests && a.Errors == b.Errors && a.Rejected == b.Rejected && a.Open == b.Open &&
		a.Unanswered == b.Unanswered && slices.Equal(a.Latencies, b.Latencies)
}

func sameCohort(a, b Cohort) bool {
	return a.Requests == b.Requests && a.Errors == b.Errors && slices.Equal(a.Latencies, b.Latencies) &&
		a.ClientErrors == b.ClientErrors && a.Stalled == b.Stalled && a.Resumed == b.Resumed && a.Abandoned == b.Abandoned
}

// minShipping is the least time between two shipments of changed reports.
const minShipping = 10 * time.Millisecond

// shipOnChange pings the leader when this node's reports changed.
func (s *Service) shipOnChange(ctx context.Context) {
	for {
		select {
		case <-s.cfg.ReportsChanged: // blocks for ever when nil
		case <-ctx.Done():
			return
		}
		s.notify(aboutReports) // PoolReports includes this node's own reports
		if l := s.link(s.cfg.Leader()); l != nil {
			select {
			case l.kick <- struct{}{}:
			default:
			}
		}
		select {
		case <-time.After(minShipping):
		case <-ctx.Done():
			return
		}
	}
}

// receive takes what a ping carries. It keeps the reports that a node shipped, or notes that they still hold.
func (s *Service) receive(from hello, p *ping) {
	if s.cfg.TermEnds != nil && len(p.TermEnds) > 0 {
		s.cfg.TermEnds(p.TermEnds...)
	}
	if p.Withheld || from.Record.ID == "" {
		return
	}
	s.mu.Lock()
	if p.Shipped {
		s.received[from.Record.ID] = received{boot: from.Boot, reports: p.Reports, time: time.Now()}
	} else if got := s.received[from.Record.ID]; got.boot == from.Boot {
		got.time = time.Now()
		s.received[from.Record.ID] = got
	}
	s.mu.Unlock()
	if p.Shipped {
		s.notify(aboutReports)
	}
}

// PoolReports returns the reports of all nodes that serve the pool or may do so,
// by node, this one included.
func (s *Service) PoolReports(pool string) []NodeReport {
	var out []NodeReport
	if s.cfg.Reports != nil {
		own := NodeReport{Node: s.cfg.Record.ID, Reachable: true}
		if own.fill(s.cfg.Reports(), pool) {
			out = append(out, own)
		}
	}
	for _, l := range s.all() {
		l.mu.Lock()
		up, boot := l.peer.Up, l.boot
		l.mu.Unlock()
		s.mu.Lock()
		got, any := s.received[l.id]
		s.mu.Unlock()
		r := NodeReport{Node: l.id, Reachable: up, Age: math.MaxInt64}
		if any && got.boot == boot {
			if !r.fill(got.reports, pool) {
				continue // it serves other pools
			}
			r.Age = time.Since(got.time)
		}
		out = append(out, r)
	}
	slices.SortFunc(out, func(a, b NodeReport) int { return strings.Compare(a.Node, b.Node) })
	return out
}

// fill copies the pool's report into r. It returns false if there is none.
func (r *NodeReport) fill(reports []Report, pool string) bool {
	i := slices.IndexFunc(reports, func(p Report) bool { return p.Pool == pool })
	if i < 0 {
		return false
	}
	r.Reported, r.Report = true, reports[i]
	return true
}
