package incus

import (
	"context"
	"net/url"
	"regexp"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// metricsAge is how old the values in /metrics may be, since the Incus server caches them.
const metricsAge = 15 * time.Second

var memoryMetric = regexp.MustCompile(`(?m)^(?:lxd|incus)_memory_Mem(Total|Available)_bytes\{.*\bname="([^"]+)".*\} (\S+)$`)

// addMemory adds memory use to the readings, from the /metrics of each cluster member that runs a machine. The usage in a
// machine's state is no substitute: it includes cached files, so it would only rise. If a member fails, its machines lack
// only the memory reading.
func (p *platform) addMemory(ctx context.Context, all []instance, readings map[string]providers.Readings) {
	members := map[string]bool{}
	for _, i := range all {
		if i.isManaged() && i.Status == "Running" {
			members[i.Location] = true
		}
	}
	since := time.Now().Add(-metricsAge)
	for member := range members {
		path := "/metrics"
		if member != "none" { // "none" is the location on a server without a cluster
			path += "?target=" + url.QueryEscape(member)
		}
		text, _ := p.text(ctx, path) // empty after an error
		for name, percent := range memoryPercents(text) {
			if r := readings[name]; r != nil {
				r[autoscaling.MetricMemory] = providers.Reading{Value: percent, Since: since}
			}
		}
	}
}

func memoryPercents(metrics string) map[string]float64 {
	bytes := map[string]map[string]float64{"Total": {}, "Available": {}}
	for _, match := range memoryMetric.FindAllStringSubmatch(metrics, -1) {
		if value, err := strconv.ParseFloat(match[3], 64); err == nil {
			bytes[match[1]][match[2]] = value
		}
	}
	percents := map[string]float64{}
	for name, available := range bytes["Available"] {
		if total := bytes["Total"][name]; total > 0 {
			percents[name] = max(0, 100*(total-available)/total)
		}
	}
	return percents
}
