package proxmox

import (
	"cmp"
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// Scaling rules get the CPU use and network rates of Proxmox machines from an overview: one response with the statistics of all
// machines. It does not say when they were taken, and repeats old ones for minutes if a node falls silent. Only a changed
// uptime proves that they are new. So the provider keeps a sighting of each machine: its statistics, with the earliest time that
// they can be from, which moves only when the uptime changes. Readings have that time, and old ones are left out.

// statisticsAge is how long ago the averages in an overview of the cluster may have begun. Proxmox averages over ten seconds,
// and then shows that value for ten more.
const statisticsAge = 20 * time.Second

// maxAverageAge limits how long ago an average may have begun and still be reported as a current reading.
const maxAverageAge = time.Minute

// maxTrafficInterval is the longest time over which a network rate is averaged. With the lowest value of the setting
// requests-per-hour, Measure is called only every 90 s, and a rate needs two calls that have seen new statistics.
const maxTrafficInterval = 4 * time.Minute

// traffic has the last two different statistics of a machine that Measure has seen.
type traffic struct{ earlier, later sighting }

// Metrics implements cloud.Meter. The memory in an overview includes the guest's cached files, so it is left out.
func (*platform) Metrics() []string {
	return []string{autoscaling.MetricCPU, autoscaling.MetricNetworkIn, autoscaling.MetricNetworkOut}
}

// Measure implements cloud.Meter. One request has all machines. Proxmox reports CPU as a fraction of all the machine's
// cores (MaxCPU). The reading is a percentage of what it may use, which is less if it has a cpulimit.
func (p *platform) Measure(ctx context.Context, _ cloud.Server, _ []string) (map[string]providers.Readings, error) {
	s, err := p.overview(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string]providers.Readings{}
	seen := map[int]sighting{}
	for vmid, v := range p.allKnown() {
		if v.server.ID == "" {
			continue
		}
		all[v.server.ID] = providers.Readings{}
		r := s.vms[vmid]
		hasAverage := r.runs() && r.Uptime >= statisticsAge.Seconds() && s.isOnline(r.Node) // the first average is always 0
		since := p.lastSighting(vmid).time
		if hasAverage && s.time.Sub(since) < maxAverageAge {
			allotted := cmp.Or(min(v.config["cpulimit"].number(), r.MaxCPU), r.MaxCPU, 1)
			all[v.server.ID][autoscaling.MetricCPU] = providers.Reading{Value: 100 * r.CPU * r.MaxCPU / allotted, Since: since}
			seen[vmid] = sighting{r, since}
		}
	}
	p.addTraffic(seen, all)
	return all, nil
}

// addTraffic adds network rates to the readings, from the last two byte counts of each machine. Proxmox renews the counts on
// its own schedule, so the interval is the difference of the machine's uptimes, not of the times of our requests.
func (p *platform) addTraffic(seen map[int]sighting, all map[string]providers.Readings) {
	p.mu.Lock()
	defer p.mu.Unlock()
	counts := map[int]traffic{}
	for vmid, now := range seen {
		t := p.traffic[vmid]
		if now.Uptime != t.later.Uptime {
			t = traffic{earlier: t.later, later: now}
		}
		counts[vmid] = t
		elapsed := time.Duration(t.later.Uptime-t.earlier.Uptime) * time.Second
		readings := all[p.known[vmid].server.ID]
		if readings != nil && t.earlier.Node == t.later.Node && t.later.time.Sub(t.earlier.time) <= maxTrafficInterval {
			readings.AddNetwork(t.later.network(), t.earlier.network(), elapsed, t.earlier.time)
		}
	}
	p.traffic = counts
}

func (r resource) network() *providers.NetworkBytes {
	return &providers.NetworkBytes{In: uint64(r.NetIn), Out: uint64(r.NetOut)}
}
