package diskwatch_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/scheduler/diskwatch"
	"github.com/asctl/as/internal/sys/bubble"
)

const unmeasurable = -1

// meter is a provider whose hosts have disks of 100 MiB, with old copies of two volumes.
type meter struct {
	providers.Compute
	percent atomic.Int64
	calls   atomic.Int64
}

func (m *meter) MeasureHost(context.Context, string) (providers.HostUsage, error) {
	m.calls.Add(1)
	switch m.percent.Load() {
	case unmeasurable:
		return providers.HostUsage{}, errors.New("timed out")
	case 100:
		return providers.HostUsage{}, providers.ErrHostBroken
	}
	return providers.HostUsage{DiskUsedBytes: m.percent.Load() << 20, DiskTotalBytes: 100 << 20}, nil
}

func (*meter) ListVolumes(context.Context, string, providers.VolumeQuery) ([]providers.Volume, error) {
	const old = providers.VolumeReplaced
	return []providers.Volume{{Name: "current"}, {Name: "last", Mark: old}, {Name: "moved", Mark: old}}, nil
}

func TestTheFindingFollowsTheDisk(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		hosts := []*autoscaling.Host{
			{Provider: "sim", ID: "h1"}, {Provider: "sim", ID: "silent", UnreachableSince: 1}, {Provider: "vms", ID: "h1"},
		}
		world := controltest.New()
		world.Write(func(tx *fsm.Tx) {
			tx.PutHost(hosts[0])
			tx.PutHost(hosts[1])
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h2"})
			tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "moved", Host: "h2", Namespace: "shop"})
			tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "last", Host: "silent"})
		})
		m := &meter{}
		w := diskwatch.New(map[string]providers.Compute{"sim": m})
		go w.Run(t.Context(), func() []*autoscaling.Host { return hosts })
		time.Sleep(time.Second)
		for n, step := range []struct {
			percent, minutes, calls int64
			severity                explain.Severity
			text                    string
		}{
			{84, 6, 2, 0, ""},
			{85, 5, 1, explain.Warning, "sim/h1 is 85 % full, with 15 MiB free"},
			{94, 1, 1, explain.Warning, "old copies of volumes (moved), remove unused images"},
			{95, 1, 1, explain.Error, "volume delete moved --host h1"},
			{50, 1, 1, 0, ""},
			{100, 5, 1, explain.Error, "is full, or cannot be written"},
			{unmeasurable, 14, 14, explain.Error, "-n shop"},
			{unmeasurable, 1, 1, 0, ""},
		} {
			m.percent.Store(step.percent)
			time.Sleep(time.Duration(step.minutes) * time.Minute)
			got := append(explain.DiskFindings(world.View().Reader, w.Disks()), explain.Finding{})[0]
			calls := m.calls.Swap(0)
			if calls != step.calls || got.Severity != step.severity || !strings.Contains(fmt.Sprint(got), step.text) {
				t.Errorf("step %d: %+v after %d measurements, want %+v", n, got, calls, step)
			}
		}
	})
}
