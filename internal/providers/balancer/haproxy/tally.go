package haproxy

import (
	"sync"

	"github.com/asctl/as/internal/autoscaling"
)

// HAProxy has no counter of failed requests. One failure may raise several counters, or one twice, or none: DESIGN.md has the
// table. This file derives the outcomes from what the counters gain between two readings. Where that is ambiguous it takes the
// fewest failures, and a short interval keeps one kind of failure from hiding another.

// tally follows the counters of one server in one process.
type tally struct {
	last row
	// unanswered is at most the number of attempts that have had no response and no other known end.
	unanswered int64
	total      autoscaling.TaskCounts
}

// with returns the tally after the next reading of a server in mode http.
func (t tally) with(r row) tally {
	if r.sum("stot") < t.last.sum("stot") { // another process has the socket
		t = tally{}
	}
	rise := func(names ...string) int64 { return max(0, r.sum(names...)-t.last.sum(names...)) }
	good := rise("hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_other")
	bad := rise("hrsp_5xx")
	informational := rise("hrsp_1xx") // an upgrade ends with one, and a 103 is followed by another
	unconnected := rise("econ", "wredis")
	aborted := rise("srv_abrt") // before or after the head of the response
	unanswered := t.unanswered + rise("stot") - rise("wretr", "cli_abrt") - good - bad - unconnected

	// An attempt was dropped if it has ended without a response. HAProxy reports that twice, once, or not at all.
	closed := unanswered - r.sum("scur")
	reported := rise("eresp") - aborted
	dropped := max(0, closed-informational, min(closed, reported), (reported+1)/2)

	cutOff := max(0, aborted-bad-dropped)
	upgraded := max(0, min(informational, unanswered-dropped-cutOff))
	failed := unconnected + bad + dropped + cutOff
	return tally{
		last:       r,
		unanswered: max(0, unanswered-informational-dropped-cutOff),
		total:      t.total.Plus(autoscaling.TaskCounts{Ended: failed + max(0, good-cutOff) + upgraded, Failed: failed}),
	}
}

// withConnections returns the tally of a server in mode tcp, whose outcomes are connections.
func withConnections(r row) tally {
	failed := r.sum("eresp", "econ", "wredis")
	return tally{total: autoscaling.TaskCounts{Ended: max(failed, r.sum("stot")), Failed: failed}}
}

// tallies has the servers of a pool in one process. It is safe for concurrent use.
type tallies struct {
	mu       sync.Mutex
	byServer map[string]tally
}

// add takes the next reading. It returns, by instance, how many requests have ended and failed since the process started.
func (all *tallies) add(r reading) map[string]autoscaling.TaskCounts {
	all.mu.Lock()
	defer all.mu.Unlock()
	byServer := make(map[string]tally, len(r.rows))
	outcomes := make(map[string]autoscaling.TaskCounts, len(r.rows))
	for _, row := range r.rows {
		name := row.text("svname")
		instance, ours := instanceOf(name)
		if !ours {
			continue
		}
		if r.isTCP() {
			byServer[name] = withConnections(row)
		} else {
			byServer[name] = all.byServer[name].with(row)
		}
		outcomes[instance] = outcomes[instance].Plus(byServer[name].total)
	}
	all.byServer = byServer
	return outcomes
}
