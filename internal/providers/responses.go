package providers

// ResponseCounts counts requests that have ended, without streams and upgraded connections. Slow are those that missed
// the group's objective, and includes Failed.
type ResponseCounts struct{ Requests, Slow, Failed uint64 }

// Responses is what one process of a balancer has counted for a group with a latency objective. A count may start
// from 0 again.
type Responses struct {
	// ByInstance has requests that reached no instance under "". Their time includes the balancer's queue.
	ByInstance map[string]ResponseCounts
	// Witness are those that an instance had one at a time, without the balancer's queue. They are not in ByInstance.
	Witness ResponseCounts
}
