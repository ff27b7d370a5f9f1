package server

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

func TestMetricsHaveTheTimeOfGarbageCollections(t *testing.T) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(goMetrics())
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == "go_cpu_classes_gc_total_cpu_seconds_total" {
			return
		}
	}
	t.Errorf("the metric is missing in %v", families)
}
