// Package prometheus is the metric source that asks Prometheus, or whatever has its API.
package prometheus

import (
	"context"
	"math"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/promapi"
	"github.com/asctl/as/internal/providers/metricsource/service"
	"github.com/asctl/as/internal/providers/metricsource/web"
)

// Settings are the keys of a metric source of type "prometheus". Alarms have a PromQL query, which must yield one number:
// `query: sum(rate(http_requests_total[1m]))`.
//
//	prom: {type: prometheus, url: "http://127.0.0.1:9090", timeout: 5s}
type Settings struct {
	web.Settings
}

// Open implements providers.Settings.
func (s *Settings) Open(d providers.Dependencies) (providers.MetricSource, error) {
	return s.OpenWith(s.Dialer(d))
}

// OpenWith returns a source that connects only through dial, unless that is nil.
func (s *Settings) OpenWith(dial service.Dial) (providers.MetricSource, error) {
	transport, err := s.RoundTripperWith(dial)
	if err != nil {
		return nil, err
	}
	client, err := promapi.New(s.URL, transport)
	if err != nil {
		return nil, err
	}
	return &source{api: client, timeout: s.Timeout}, nil
}

type source struct {
	api     v1.API
	timeout time.Duration
}

func (s *source) TakesQueries() bool { return true }

func (s *source) Query(ctx context.Context, query string) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	ctx, end := web.StartPoll(ctx)
	defer end()
	// Without a time, Prometheus takes its own present, so that the clocks may differ.
	result, _, _, err := s.api.Query(ctx, query, time.Time{}, v1.WithTimeout(s.timeout))
	if err != nil {
		return 0, promapi.Error(err)
	}
	value, err := number(result)
	if err == nil && (math.IsNaN(value) || math.IsInf(value, 0)) {
		return 0, providers.Errorf(providers.NotFound, "the query yields %v", value)
	}
	return value, err
}

// number returns the value of a scalar, or of a vector with one element.
func number(result model.Value) (float64, error) {
	switch v := result.(type) {
	case *model.Scalar:
		return float64(v.Value), nil
	case model.Vector:
		switch len(v) {
		case 0:
			return 0, providers.Errorf(providers.NotFound, "the query yields no series")
		case 1:
			return float64(v[0].Value), nil
		}
		return 0, providers.Errorf(providers.InvalidConfiguration, "the query yields %d series; combine them, for example with sum()", len(v))
	}
	return 0, providers.Errorf(providers.InvalidConfiguration, "the query yields a %s, not a number", result.Type())
}
