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

var memoryMetric = regexp.MustCompile(`(?m)^(?:lxd|incus)_memory_(\w+)_bytes\{.*\bname="([^"]+)".*\btype="([^"]+)".*\} (\S+)$`)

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
	type machine struct{ name, kind string }
	machines := map[machine]map[string]float64{}
	for _, match := range memoryMetric.FindAllStringSubmatch(metrics, -1) {
		value, err := strconv.ParseFloat(match[4], 64)
		if err != nil {
			continue
		}
		m := machine{name: match[2], kind: match[3]}
		if machines[m] == nil {
			machines[m] = map[string]float64{}
		}
		machines[m][match[1]] = value
	}
	percents := map[string]float64{}
	for m, bytes := range machines {
		total := bytes["MemTotal"]
		available, isKnown := bytes["MemAvailable"]
		if !isKnown || total <= 0 {
			continue
		}
		// Without a guest's agent, the server reports the memory of QEMU, which never shrinks, and no cache.
		if m.kind == "virtual-machine" && bytes["Cached"] == 0 {
			continue
		}
		// The server calls all of a container's cache available. That includes tmpfs and shared memory, which cannot be dropped.
		if m.kind == "container" && bytes["Shmem"] > 0 {
			available = min(available, bytes["MemFree"]+bytes["Cached"]-bytes["Shmem"])
		}
		percents[m.name] = max(0, 100*(total-available)/total)
	}
	return percents
}
