package server

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/openstack"
)

// providerMetrics returns, by provider name, the metrics that each compute provider says it measures. A rule or an alarm on any
// other metric of the provider would never get data, so it is refused. The exception is CPU on OpenStack, which is accepted even
// where it is not measured: the manual promises only a warning.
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
