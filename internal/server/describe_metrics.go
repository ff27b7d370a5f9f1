package server

import "github.com/prometheus/client_golang/prometheus"

// DescribeMetrics returns the node's metrics, also those that have no value yet.
func (n *Node) DescribeMetrics() []*prometheus.Desc {
	descriptions := make(chan *prometheus.Desc)
	go func() {
		n.registry.Describe(descriptions)
		close(descriptions)
	}()
	var all []*prometheus.Desc
	for d := range descriptions {
		all = append(all, d)
	}
	return all
}
