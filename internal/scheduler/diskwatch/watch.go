// Package diskwatch measures the disks of the hosts' engines, for the finding DISK_FILLING. It keeps its measurements in
// memory, and never deletes anything on a host.
package diskwatch

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
)

const (
	// A measurement starts a container, so only a disk that is filling, or is unknown, gets one in each round.
	roundInterval   = time.Minute
	measureInterval = 5 * time.Minute
	// readingLife is how long a reading counts while no new one succeeds. It outlasts a reboot.
	readingLife    = 15 * time.Minute
	measureTimeout = time.Minute
	maxConcurrent  = 8
)

type hostKey struct{ provider, id string }

type reading struct {
	disk explain.Disk
	time time.Time
}

// Watch has the last reading of each host's disk.
type Watch struct {
	compute map[string]providers.Compute

	mu       sync.Mutex
	readings map[hostKey]reading
}

// New returns a Watch for the hosts of the providers, which are given by name.
func New(compute map[string]providers.Compute) *Watch {
	return &Watch{compute: compute, readings: map[hostKey]reading{}}
}

// Run measures the hosts that respond until ctx ends. It starts with a pause: a new leader has more urgent work.
func (w *Watch) Run(ctx context.Context, hosts func() []*autoscaling.Host) {
	for providers.Pause(ctx, roundInterval) == nil {
		var calls errgroup.Group
		calls.SetLimit(maxConcurrent)
		known := w.current()
		for _, h := range hosts() {
			last := known[hostKey{h.Provider, h.ID}]
			isDue := last.disk.IsFilling() || time.Since(last.time) >= measureInterval
			if !isDue || h.Missing || h.IsSilent() || ctx.Err() != nil {
				continue
			}
			calls.Go(func() error {
				_, err := w.Measure(ctx, h.Provider, h.ID)
				return err
			})
		}
		_ = calls.Wait() // the next round is the retry
	}
}

// Measure returns what a host uses now, and records its disk.
func (w *Watch) Measure(ctx context.Context, provider, host string) (providers.HostUsage, error) {
	meter, ok := w.compute[provider].(providers.HostMeter)
	if !ok {
		return providers.HostUsage{}, errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	usage, err := meter.MeasureHost(ctx, host)
	disk := explain.Disk{
		Provider: provider, Host: host, UsedBytes: usage.DiskUsedBytes, TotalBytes: usage.DiskTotalBytes,
		Unwritable: errors.Is(err, providers.ErrHostBroken),
	}
	if err != nil && !disk.Unwritable {
		return usage, err
	}
	if disk.IsFilling() {
		disk.OldCopies = w.oldCopies(ctx, provider, host)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.readings[hostKey{provider, host}] = reading{disk, time.Now()}
	return usage, err
}

// oldCopies returns the volumes of the host that another copy has replaced.
func (w *Watch) oldCopies(ctx context.Context, provider, host string) (names []string) {
	lister, ok := w.compute[provider].(providers.VolumeLister)
	if !ok {
		return nil
	}
	volumes, _ := lister.ListVolumes(ctx, host, providers.VolumeQuery{}) // the finding is due without them, too
	for _, v := range volumes {
		if v.Mark == providers.VolumeReplaced && len(v.Users) == 0 {
			names = append(names, v.Name)
		}
	}
	return names
}

// Disks returns the disks that were measured lately, in no order.
func (w *Watch) Disks() (disks []explain.Disk) {
	for _, r := range w.current() {
		disks = append(disks, r.disk)
	}
	return disks
}

// current forgets the readings that are too old, and returns a copy of the others.
func (w *Watch) current() map[hostKey]reading {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.readings, func(_ hostKey, r reading) bool { return time.Since(r.time) > readingLife })
	return maps.Clone(w.readings)
}
