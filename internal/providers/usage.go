package providers

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Usage is what one running machine uses. CPU and memory are percentages of its allotment; CPU is a percentage of one
// core if the machine has no allotment. The network's values are bytes per second. A negative value means unknown.
type Usage struct {
	Instance      string
	CPUPercent    float64
	MemoryPercent float64
	NetworkIn     float64
	NetworkOut    float64
	Time          time.Time
	CPUWait       *CPUWait // nil: unknown
	// Interval is the time over which the rates are averages, if this node measured its start; 0 otherwise.
	Interval time.Duration
	// MemoryBytes is its anonymous and shared memory, without cached files; 0: unknown. Only a MemoryReporter sets it.
	MemoryBytes int64
	// InSession is set if MemoryBytes has lately risen while a person ran a command in the machine.
	InSession bool
}

// CPUWait is the share of time in which a machine had work and got no CPU for it. Use is not demand: that of a machine
// that starves falls.
type CPUWait struct {
	Percent          float64
	ThrottledPercent float64 // the part of Percent that the machine's own limit caused
}

// NewCPUWait returns the shares of waits in an interval. Threads may wait at the same time, so it limits them to 100.
func NewCPUWait(total, throttled, interval time.Duration) *CPUWait {
	percent := func(d time.Duration) float64 { return min(100, 100*d.Seconds()/interval.Seconds()) }
	return &CPUWait{Percent: percent(total), ThrottledPercent: percent(throttled)}
}

// UsageReporter is implemented by compute providers that can measure the machines of a host. The first call after a start
// may return nothing, because rates need two measurements.
type UsageReporter interface {
	Usage(ctx context.Context, host, cluster string) ([]Usage, error)
}

// MemoryReporter is implemented by a UsageReporter that sets Usage.MemoryBytes, for instances and jobs. HostMemory is called
// after each call of Usage.
type MemoryReporter interface {
	HostMemory(ctx context.Context, host, cluster string) (HostMemory, error)
}

// HostMemory is what Usage does not tell about the memory of a host.
type HostMemory struct {
	// OtherBytes is the sum of MemoryBytes over all containers that are no machines of the cluster.
	OtherBytes int64
	// KillTime is when the kernel last killed a process of any container for the host's memory, and not for a limit, by this
	// node's clock. It is zero if no such kill is known.
	KillTime time.Time
}

// Sampler is implemented by compute providers that pay for measurements from a budget of requests.
type Sampler interface {
	MetricLister
	// Sample returns the readings of the machine, and of others that the same requests tell, by machine id. They may have
	// more metrics than are wanted.
	Sample(ctx context.Context, machineID string, wanted []string) (map[string]Readings, error)
	// SamplePause returns the least time between two calls of Sample.
	SamplePause() time.Duration
}

// Readings are those of one machine, by metric. A metric is missing while the platform has no value for it.
type Readings map[string]Reading

// Reading is a recent value of a metric, in the units of Usage.
type Reading struct {
	Value float64
	Since time.Time // the start of an average, or the earliest that another value is from
}

// AddNetwork adds the rates between two counts, if they are known.
func (r Readings) AddNetwork(later, earlier *NetworkBytes, elapsed time.Duration, since time.Time) {
	if in, out := later.Since(earlier, elapsed); in >= 0 {
		r[autoscaling.MetricNetworkIn] = Reading{in, since}
		r[autoscaling.MetricNetworkOut] = Reading{out, since}
	}
}

// NetworkBytes is what a machine has received and sent since its interfaces exist.
type NetworkBytes struct{ In, Out uint64 }

// Since returns the rates since an earlier count, in bytes per second. They are negative, for unknown, if a count is nil
// or if the count has begun again.
func (b *NetworkBytes) Since(earlier *NetworkBytes, elapsed time.Duration) (in, out float64) {
	if b == nil || earlier == nil || elapsed <= 0 || b.In < earlier.In || b.Out < earlier.Out {
		return -1, -1
	}
	return float64(b.In-earlier.In) / elapsed.Seconds(), float64(b.Out-earlier.Out) / elapsed.Seconds()
}

// HostUsage is what all programs on a host use, whether they are machines of the provider or not.
type HostUsage struct {
	CPUPercent       float64 // of all cores together
	MemoryUsedBytes  int64   // without the caches that the kernel can drop
	MemoryTotalBytes int64
	DiskUsedBytes    int64
	DiskTotalBytes   int64
}

// HostMeter is implemented by compute providers that can measure a whole host. A call takes about a second.
type HostMeter interface {
	MeasureHost(ctx context.Context, host string) (HostUsage, error)
}
