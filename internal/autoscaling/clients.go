package autoscaling

import "slices"

// Clients is what the built-in balancers have recently given one instance, as means.
type Clients struct {
	Open float64 // requests, streams and connections
	Rate float64 // responses a second
}

// Count stands for the number of clients, which no balancer knows: each has a connection, or sends requests.
func (c Clients) Count() float64 { return c.Open + c.Rate }

// KeepsClients reports whether a pool keeps each client of the group with its instance.
func (g *GroupSpec) KeepsClients() bool {
	return slices.ContainsFunc(g.Balancers, func(b BalancerRef) bool { return b.Affinity == AffinityInstance })
}
