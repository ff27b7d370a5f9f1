package providers

import (
	"context"
	"time"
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

// CPUReader is implemented by compute providers that measure only CPU, and pay for it from a budget of requests.
type CPUReader interface {
	// ReadCPU returns the usage of the machine, and of others that the same request tells, by machine id.
	ReadCPU(ctx context.Context, machineID string) (map[string]CPUUsage, error)
	// CPUPause returns the least time between two calls of ReadCPU.
	CPUPause() time.Duration
}

// CPUUsage is a recent average of a machine's CPU. The zero value means that the platform has none.
type CPUUsage struct {
	Percent float64   // as in Usage
	Since   time.Time // the start of the average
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
