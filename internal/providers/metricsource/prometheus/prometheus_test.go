package prometheus_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/metricsource/prometheus"
	"github.com/asctl/as/internal/providers/prometheustest"
	"github.com/asctl/as/test/tier"
)

func TestQueriesOfARealPrometheus(t *testing.T) {
	tier.Real(t)
	address, process := prometheustest.Start(t, func(address string) string {
		return fmt.Sprintf("{job_name: self, scrape_interval: 100ms, static_configs: [{targets: [%q]}]}", address)
	})
	s := &prometheus.Settings{}
	s.URL = "http://" + address
	s.SetDefaults()
	if errs := s.Validate(1); len(errs) > 0 {
		t.Fatal(errs)
	}
	source, err := s.Open(providers.Dependencies{})
	if err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		up, err := source.Query(t.Context(), "sum(up)")
		if err == nil && up == 1 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("sum(up) is %v: %v", up, err)
		}
	}
	contracttest.Queries(t, func(query string) (float64, error) { return source.Query(t.Context(), query) }, map[string]float64{
		"40 + 2": 42,
	}, map[string]contracttest.Failure{
		"no_such_metric":              contracttest.Fails(providers.NotFound, "no series"),
		"sum(up) / 0 * 0":             contracttest.Fails(providers.NotFound, "NaN"),
		"prometheus_build_info or up": contracttest.Fails(providers.InvalidConfiguration, "2 series"),
		"up[1m]":                      contracttest.Fails(providers.InvalidConfiguration, "matrix"),
		`"many"`:                      contracttest.Fails(providers.InvalidConfiguration, "a string"),
		"sum(":                        contracttest.Fails(providers.InvalidConfiguration, "parse error"),
	})
	if err := process.Kill(); err != nil {
		t.Fatal(err)
	}
	_, _ = process.Wait()
	if _, err := source.Query(t.Context(), "up"); providers.ClassOf(err) != providers.Unavailable || strings.Contains(err.Error(), "query=") {
		t.Errorf("after its end: %v", err)
	}
}
