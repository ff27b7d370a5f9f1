package hetzner

import (
	"context"
	"math"
	"strconv"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

const (
	// cpuStep is the distance between the points of a series. Each is taken as the average since the one before.
	cpuStep = time.Minute
	// maxCPUAge is the age of the oldest point that stands for the present. Hetzner's points may come late.
	maxCPUAge = 10 * cpuStep
)

// CPU implements cloud.Meter with the newest point that has a number. Hetzner counts 100 for each busy vCPU.
func (p *platform) CPU(ctx context.Context, s cloud.Server) (map[string]providers.CPUUsage, error) {
	now := time.Now().UTC()
	found, _, err := p.api.Server.GetMetrics(ctx, &hcloud.Server{ID: number(s.ID)}, hcloud.ServerGetMetricsOpts{
		Types: []hcloud.ServerMetricType{hcloud.ServerMetricCPU},
		Start: now.Add(-maxCPUAge), End: now, Step: int(cpuStep.Seconds()),
	})
	if err != nil {
		return nil, translate(err)
	}
	var newest providers.CPUUsage
	for _, point := range found.TimeSeries["cpu"] {
		value, err := strconv.ParseFloat(point.Value, 64)
		isNumber := err == nil && value >= 0 && !math.IsInf(value, 1)
		since := time.Unix(int64(point.Timestamp), 0).Add(-cpuStep)
		if isNumber && since.After(newest.Since) {
			newest = providers.CPUUsage{Percent: min(100, value/float64(max(1, s.Cores))), Since: since}
		}
	}
	return map[string]providers.CPUUsage{s.ID: newest}, nil
}
