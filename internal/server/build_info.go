package server

import (
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/sys/version"
)

// buildInfo returns the metric that tells the node's version.
func buildInfo() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "autoscaling_build_info", Help: "Always 1; the labels describe this binary.",
		ConstLabels: prometheus.Labels{"version": version.String(), "go_version": runtime.Version()},
	}, func() float64 { return 1 })
}
