package sim

import "github.com/asctl/as/internal/autoscaling"

// Metrics implements providers.MetricLister.
func (*Cloud) Metrics() []string {
	return []string{autoscaling.MetricCPU, autoscaling.MetricMemory}
}
