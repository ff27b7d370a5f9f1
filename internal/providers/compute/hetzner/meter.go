package hetzner

import (
	"context"
	"math"
	"strconv"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

const (
	// step is the distance between the points of a series. Each is taken as the average since the one before.
	step = time.Minute
	// maxPointAge is the age of the oldest point that stands for the present. Hetzner's points may come late.
	maxPointAge = 10 * step
)

// series has Hetzner's names of the metrics. Those of the network are of the public interface.
var series = map[string]string{
	autoscaling.MetricCPU:        "cpu",
	autoscaling.MetricNetworkIn:  "network.0.bandwidth.in",
	autoscaling.MetricNetworkOut: "network.0.bandwidth.out",
}

// Metrics implements cloud.Meter.
func (*platform) Metrics() []string {
	return []string{autoscaling.MetricCPU, autoscaling.MetricNetworkIn, autoscaling.MetricNetworkOut}
}

// Measure implements cloud.Meter. One request has all series of one server.
func (p *platform) Measure(ctx context.Context, s cloud.Server, _ []string) (map[string]providers.Readings, error) {
	now := time.Now().UTC()
	found, _, err := p.api.Server.GetMetrics(ctx, &hcloud.Server{ID: number(s.ID)}, hcloud.ServerGetMetricsOpts{
		Types: []hcloud.ServerMetricType{hcloud.ServerMetricCPU, hcloud.ServerMetricNetwork},
		Start: now.Add(-maxPointAge), End: now, Step: int(step.Seconds()),
	})
	if err != nil {
		return nil, translate(err)
	}
	readings := providers.Readings{}
	for metric, name := range series {
		r := newest(found.TimeSeries[name])
		if metric == autoscaling.MetricCPU { // Hetzner counts 100 for each busy vCPU
			r.Value = min(100, r.Value/float64(max(1, s.Cores)))
		}
		if !r.Since.IsZero() {
			readings[metric] = r
		}
	}
	return map[string]providers.Readings{s.ID: readings}, nil
}

// newest returns the newest point that has a number, or the zero value.
func newest(points []hcloud.ServerMetricsValue) (r providers.Reading) {
	for _, point := range points {
		value, err := strconv.ParseFloat(point.Value, 64)
		isNumber := err == nil && value >= 0 && !math.IsInf(value, 1)
		since := time.Unix(int64(point.Timestamp), 0).Add(-step)
		if isNumber && since.After(r.Since) {
			r = providers.Reading{Value: value, Since: since}
		}
	}
	return r
}
