package server

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/openstack"
)

// providerMetrics returns, by provider name, the metrics of each compute provider that lists them. For OpenStack, a rule or an
// alarm on CPU is not refused even where CPU is not measured: the manual promises only a warning.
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
