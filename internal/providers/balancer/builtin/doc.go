// Package builtin is the load balancer that is part of the server. Every node that lists a pool serves it on its own
// address, from the state that it has applied, so traffic does not depend on the leader.
//
// The package has three parts. Server is the data plane of each node: it receives target sets, and reports the applied
// index and the open requests. Checker is the health check, of each node for its routing and of the leader. Balancer
// implements providers.Balancer for the leader's scheduler: it waits for the nodes' reports and never touches traffic.
//
// No request of a client fails because targets come, drain and stop. A draining target gets no new request once a node
// has reported the index, except from clients that still need it, for which the node reports it as busy. A request
// that cannot connect is tried on another target. A safe request without a body is repeated once when its target dies.
// DESIGN.md has the reasons.
package builtin
