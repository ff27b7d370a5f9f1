package builtin

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/providers"
)

// PoolReport is one node's report of one pool: the index of the applied state whose targets it serves, and their open
// requests. Targets without open requests are left out. A target that has left the set is reported until its requests
// end.
type PoolReport struct {
	Pool    string
	Index   uint64
	Targets []TargetReport
	// Requests, Errors and Rejected count since the node started, see providers.Traffic.
	Requests, Errors, Rejected uint64
	Unanswered                 uint64
	Latencies                  providers.Latencies
	Cohorts                    map[string]providers.CohortCounts
	Responses                  map[string]providers.Responses
	Problem                    string // why the node does not listen; empty: it does, or soon will

	Demand map[string]providers.Demand       // by the uid of each group that holds requests
	Groups map[string]providers.GroupTraffic // see providers.Traffic
	Queues map[string]providers.Queue        // see providers.Traffic
	Busy   []string                          // see providers.NodeReport

	Working []string // see providers.NodeReport
}

// TargetReport has the number of a target's open requests, or connections in mode tcp.
type TargetReport struct {
	Instance string
	Open     int32
}

func sortReports(targets []TargetReport) {
	slices.SortFunc(targets, func(a, b TargetReport) int { return cmp.Compare(a.Instance, b.Instance) })
}

// By returns the report as the leader holds it.
func (r PoolReport) By(node string, reachable bool) providers.NodeReport {
	n := providers.NodeReport{Node: node, Reachable: reachable, Index: r.Index, Open: make(map[string]int32, len(r.Targets)),
		Requests: r.Requests, Errors: r.Errors, Rejected: r.Rejected, Latencies: r.Latencies, Cohorts: r.Cohorts, Demand: r.Demand}
	n.Groups, n.Unanswered, n.Responses = r.Groups, r.Unanswered, r.Responses
	n.Queues = r.Queues
	n.Busy = r.Busy
	n.Working = r.Working
	for _, t := range r.Targets {
		n.Open[t.Instance] += t.Open
	}
	return n
}
