package server

import (
	"context"
	"sync"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
)

// The nodes send the reports of their built-in balancers to the leader through the peer service, which knows a pool by
// one name: "balancer/pool".

// poolReports returns this node's reports for the peer service.
func poolReports(edges map[string]*builtin.Edge) []peer.Report {
	var reports []peer.Report
	for name, e := range edges {
		for _, r := range e.Server.Report() {
			open := make(map[string]int32, len(r.Targets))
			for _, t := range r.Targets {
				open[t.Instance] = t.Open
			}
			cohorts := convertValues(r.Cohorts, func(c providers.CohortCounts) peer.Cohort { return peer.Cohort(c) })
			reports = append(reports, peer.Report{
				Pool: name + "/" + r.Pool, Index: r.Index, Open: open, Unanswered: r.Unanswered, Working: r.Working,
				Requests: r.Requests, Errors: r.Errors, Rejected: r.Rejected, Latencies: r.Latencies, Cohorts: cohorts,
				Queues: convertValues(r.Queues, func(q providers.Queue) peer.Queue { return peer.Queue(q) }), Busy: r.Busy,
				Demand: convertValues(r.Demand, func(d providers.Demand) peer.Demand { return peer.Demand(d) }),
				Responses: convertValues(r.Responses, func(g providers.Responses) peer.Responses {
					convert := func(c providers.ResponseCounts) peer.ResponseCounts { return peer.ResponseCounts(c) }
					return peer.Responses{ByInstance: convertValues(g.ByInstance, convert), Witness: convert(g.Witness)}
				}),
				Groups: convertValues(r.Groups, func(g providers.GroupTraffic) peer.GroupTraffic {
					return peer.GroupTraffic{
						Requests: g.Requests, Errors: g.Errors, Rejected: g.Rejected, Unanswered: g.Unanswered,
						Open: g.Open, Latencies: g.Latencies,
					}
				}),
			})
		}
	}
	return reports
}

// convertValues returns nil for an empty map.
func convertValues[From, To any](m map[string]From, convert func(From) To) map[string]To {
	if len(m) == 0 {
		return nil
	}
	converted := make(map[string]To, len(m))
	for key, value := range m {
		converted[key] = convert(value)
	}
	return converted
}

// signalReports signals on changed whenever a balancer has a report worth sending, until ctx ends.
func signalReports(ctx context.Context, edges map[string]*builtin.Edge, changed chan<- struct{}) {
	var wait sync.WaitGroup
	for _, e := range edges {
		wait.Go(func() {
			for {
				next := e.Server.Changed()
				select {
				case changed <- struct{}{}:
				default: // a signal waits already
				}
				select {
				case <-next:
				case <-ctx.Done():
					return
				}
			}
		})
	}
	wait.Wait()
	<-ctx.Done() // also without any balancer
}

// peerReports are the reports of all nodes, as the peer service gathers them on the leader.
type peerReports struct {
	node func() *cluster.Node // it is built after the balancers, and asked only while it runs

	mu   sync.Mutex
	next chan struct{} // closed by the next change
}

// of returns the reports of one balancer's pools.
func (r *peerReports) of(balancer string) providers.ReportSource { return balancerReports{r, balancer} }

// Changed returns a channel that the next change of any report closes.
func (r *peerReports) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.next
}

// follow closes the channels of Changed when the peer service signals a change, until ctx ends.
func (r *peerReports) follow(ctx context.Context) error {
	changed, stop := r.node().WatchReports()
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
			r.mu.Lock()
			close(r.next)
			r.next = make(chan struct{})
			r.mu.Unlock()
		}
	}
}

// balancerReports implements providers.ReportSource.
type balancerReports struct {
	*peerReports
	balancer string
}

func (r balancerReports) Reports(pool string) []providers.NodeReport {
	var reports []providers.NodeReport
	for _, n := range r.node().Reports(r.balancer + "/" + pool) {
		cohorts := convertValues(n.Cohorts, func(c peer.Cohort) providers.CohortCounts { return providers.CohortCounts(c) })
		reports = append(reports, providers.NodeReport{
			Node: n.Node, Reachable: n.Reachable, Index: n.Index, Open: n.Open, Age: n.Age, Unanswered: n.Unanswered, Working: n.Working,
			Requests: n.Requests, Errors: n.Errors, Rejected: n.Rejected, Latencies: n.Latencies, Cohorts: cohorts,
			Queues: convertValues(n.Queues, func(q peer.Queue) providers.Queue { return providers.Queue(q) }), Busy: n.Busy,
			Demand: convertValues(n.Demand, func(d peer.Demand) providers.Demand { return providers.Demand(d) }),
			Responses: convertValues(n.Responses, func(g peer.Responses) providers.Responses {
				convert := func(c peer.ResponseCounts) providers.ResponseCounts { return providers.ResponseCounts(c) }
				return providers.Responses{ByInstance: convertValues(g.ByInstance, convert), Witness: convert(g.Witness)}
			}),
			Groups: convertValues(n.Groups, func(g peer.GroupTraffic) providers.GroupTraffic {
				return providers.GroupTraffic{
					Requests: g.Requests, Errors: g.Errors, Rejected: g.Rejected, Unanswered: g.Unanswered,
					Open: g.Open, Latencies: g.Latencies,
				}
			}),
		})
	}
	return reports
}
