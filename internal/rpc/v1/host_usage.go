package v1

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// measureTimeout is how long a list waits for the usage of hosts. A host that takes longer is listed without it.
const measureTimeout = 5 * time.Second

// HostUsage is what all programs on a host use.
type HostUsage struct {
	CPUPercent       float64
	MemoryUsedBytes  int64
	MemoryTotalBytes int64
	DiskUsedBytes    int64
	DiskTotalBytes   int64
}

// addUsage measures the hosts concurrently. It does not wait for those that are known to be silent.
func (s hostService) addUsage(ctx context.Context, r fsm.Reader, hosts []*pb.Host) {
	if s.engines == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, m := range hosts {
		h := r.Host(m.Provider, segment(m.Name, 2))
		if h == nil || h.Missing || h.IsSilent() {
			continue
		}
		calls.Go(func() {
			u, isMeasured := s.engines.MeasureHost(ctx, h.Provider, h.ID)
			if isMeasured {
				m.Usage = &pb.Host_Usage{
					CpuPercent:    u.CPUPercent,
					MemoryUsedMib: int32(u.MemoryUsedBytes >> 20), MemoryTotalMib: int32(u.MemoryTotalBytes >> 20),
					DiskUsedMib: int32(u.DiskUsedBytes >> 20), DiskTotalMib: int32(u.DiskTotalBytes >> 20),
				}
			}
		})
	}
	calls.Wait()
}
