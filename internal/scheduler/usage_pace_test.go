package scheduler

import (
	"context"
	"math"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// averagingCloud measures as the real providers do: since the previous call of the same node. It reports the length of
// that interval, in milliseconds, as the traffic that a machine receives.
type averagingCloud struct {
	providers.Compute
	last time.Time
}

func (c *averagingCloud) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	usages, err := c.Compute.(providers.UsageReporter).Usage(ctx, host, cluster)
	for n := range usages {
		u := &usages[n]
		if u.CPUPercent = -1; !c.last.IsZero() {
			u.CPUPercent, u.Interval = 150, time.Since(c.last)
			u.NetworkIn = float64(u.Interval.Milliseconds())
			u.CPUWait = &providers.CPUWait{Percent: 60, ThrottledPercent: 50}
		}
	}
	c.last = time.Now()
	return usages, err
}

// reportingBalancer has two nodes that each get 1,000 requests a second and reject 200. The second reports every 250 ms,
// and a new leader has only an old report of it at first.
type reportingBalancer struct {
	*fakeBalancer
	started, elected time.Time
}

func (b *reportingBalancer) Traffic(context.Context, string) ([]providers.Traffic, error) {
	count := func(process string, at time.Time) providers.Traffic {
		n := uint64(at.Sub(b.started).Milliseconds())
		return providers.Traffic{Process: process, Requests: n, Rejected: n / 5, Age: time.Since(at)}
	}
	reported := b.started
	if since := time.Since(b.elected).Truncate(250 * time.Millisecond); since > 0 {
		reported = b.elected.Add(since)
	}
	return []providers.Traffic{count("a", time.Now()), count("b", reported)}, nil
}

func TestSamplingContinuesAcrossElections(t *testing.T) {
	tier.Long(t)
	for _, length := range []time.Duration{200 * time.Millisecond, time.Second, 3 * time.Second} {
		t.Run(length.String(), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) { sampleInTermsOf(t, length) })
		})
	}
}

func sampleInTermsOf(t *testing.T, length time.Duration) {
	t.Helper()
	f := newFixture(t, options{})
	f.configure()
	f.lead()
	defer f.resign()
	var groups []autoscaling.UID
	for id, metric := range map[string]autoscaling.Metric{
		"cpu":      {Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPU},
		"rejected": {Source: autoscaling.MetricSourceBalancer, Name: autoscaling.MetricRejected},
	} {
		groups = append(groups, f.group(id, 1, func(s *autoscaling.GroupSpec) {
			withPoolAndList(s)
			s.Min, s.Max, s.DefaultWarmup, s.DefaultCooldown = 1, 3, time.Second, time.Second
		}))
		f.scaleBy(id, metric)
	}
	time.Sleep(time.Minute)
	f.resign()

	var mu sync.Mutex
	var values map[string][]float64 // of the first group in the term
	store := f.scheduler.Measured
	f.scheduler.Measured = func(group autoscaling.UID, source string, batch []metrics.Sample) error {
		mu.Lock()
		defer mu.Unlock()
		for _, s := range batch {
			if group == groups[0] && (s.Instance == "" || s.Instance == batch[0].Instance) {
				values[s.Metric] = append(values[s.Metric], s.Value)
			}
		}
		return store(group, source, batch)
	}
	nodes := []*averagingCloud{{Compute: f.cloud}, {Compute: f.cloud}, {Compute: f.cloud}}
	edge := &reportingBalancer{fakeBalancer: f.balancer, started: time.Now()}
	f.scheduler.Balancers["edge"] = edge
	for term := range int(45 * time.Second / max(length, time.Second)) {
		time.Sleep(300 * time.Millisecond) // the election
		values, edge.elected, f.scheduler.Compute["sim"] = map[string][]float64{}, time.Now(), nodes[term%len(nodes)]
		f.lead() // with a gap in the store
		time.Sleep(length)
		f.resign()
		switch {
		case length >= time.Second:
			checkTerm(t, values, length)
		case term >= len(nodes) && len(values[autoscaling.MetricCPU]) != 1: // too short for two readings
			t.Fatalf("term %d has the samples %v", term, values)
		}
	}
	if length < time.Second {
		return
	}
	for _, g := range groups {
		f.wantDesired(g, 3, "under load")
		if f.scheduler.Samples.CPUShortage(g) == nil {
			t.Error("the shortage of CPU is not known")
		}
	}
}

// checkTerm checks the samples of one term.
func checkTerm(t *testing.T, values map[string][]float64, length time.Duration) {
	t.Helper()
	for metric, want := range map[string]float64{
		autoscaling.MetricCPU: 150, autoscaling.MetricCPUPressure: 60, autoscaling.MetricCPUThrottled: 50,
		autoscaling.MetricRequests: 2000, autoscaling.MetricRejected: 400,
	} {
		if n := len(values[metric]); n < 1 || n > int((length+time.Second)/(2*time.Second)) {
			t.Fatalf("%d samples of %s in a term", n, metric)
		}
		for _, value := range values[metric] {
			if math.Abs(value-want) > 0.01 {
				t.Fatalf("%s is %v, want %v", metric, value, want)
			}
		}
	}
	covered := 0.0
	for _, interval := range values[autoscaling.MetricNetworkIn] {
		covered += interval
	}
	if covered > float64((length + maxUsageOverlap).Milliseconds()) {
		t.Fatalf("the samples of a term cover %v ms", covered)
	}
}
