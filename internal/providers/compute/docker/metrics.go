package docker

import "github.com/asctl/as/internal/autoscaling"

// Metrics implements providers.MetricLister.
func (*Provider) Metrics() []string {
	return []string{
		autoscaling.MetricCPU, autoscaling.MetricMemory, autoscaling.MetricNetworkIn, autoscaling.MetricNetworkOut,
		autoscaling.MetricCPUPressure, autoscaling.MetricCPUThrottled,
	}
}
