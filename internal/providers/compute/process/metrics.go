package process

import "github.com/asctl/as/internal/autoscaling"

// Metrics implements providers.MetricLister.
func (*Provider) Metrics() []string {
	return []string{autoscaling.MetricCPU, autoscaling.MetricMemory, autoscaling.MetricCPUPressure, autoscaling.MetricCPUThrottled}
}
