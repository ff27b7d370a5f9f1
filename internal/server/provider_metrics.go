package server

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/openstack"
)

// providerMetrics returns the metrics of the compute providers that know theirs.
func (n *Node) providerMetrics() map[string]control.ProviderMetrics {
	all := map[string]control.ProviderMetrics{}
	for name, compute := range n.outside.compute {
		lister, ok := compute.(providers.MetricLister)
		if !ok {
			continue
		}
		has := control.ProviderMetrics{Measured: lister.Metrics()}
		if _, isOpenStack := n.config.Providers.Compute[name].(*openstack.Settings); isOpenStack {
			has.Tolerated = []string{autoscaling.MetricCPU}
		}
		all[name] = has
	}
	return all
}
