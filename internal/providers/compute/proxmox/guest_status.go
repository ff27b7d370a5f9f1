package proxmox

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

// With byQEMU, a node waits about eight seconds for each QEMU that hangs, also outside the pool. The request occupies
// one of the node's three workers meanwhile.
const (
	qemuTimeout   = nodeTimeout / 2
	qemuHangPause = 5 * time.Minute
)

// presentStatus returns the machines of a node. The process of a frozen guest runs too, so QEMU is asked if a guest may
// be frozen, or is about to enter service. While QEMUs hang on the node, no machine has a QMPStatus.
func (p *platform) presentStatus(ctx context.Context, s *overview, node string, vms []vm) (map[int]resource, error) {
	processes, err := p.api.vmsOf(ctx, node, byProcess)
	needsQEMU := slices.ContainsFunc(vms, func(v vm) bool {
		now := processes[v.VMID]
		isAboutToServe := now.runs() && p.isPending(v.mark.instance())
		return isAboutToServe || p.mayBeFrozen(s, v, now)
	})
	if err != nil || !needsQEMU || p.hasRecentQEMUHang(node) {
		return processes, err
	}
	limited, cancel := context.WithTimeout(ctx, qemuTimeout+2*p.latency())
	defer cancel()
	guests, err := p.api.vmsOf(limited, node, byQEMU)
	hasTimedOut := limited.Err() != nil && ctx.Err() == nil
	if err != nil && hasTimedOut {
		p.noteQEMUHang(node)
		return processes, nil
	}
	return guests, err
}

// mayBeFrozen reports whether the statistics do not vouch for a guest that they could know by now.
func (p *platform) mayBeFrozen(s *overview, v vm, now resource) bool {
	return now.runs() && now.Uptime >= statisticsAge.Seconds() && !p.stillRuns(s, v)
}

// lastSeenServer returns a machine of which only the process is known to run. Its guest counts as seen to run until its
// last statistics or its start, so that it cannot pass a refresh.
func (p *platform) lastSeenServer(s *overview, v vm, now resource) cloud.Server {
	seen := p.lastSighting(v.VMID)
	if start := now.startTime(); seen.time.Before(start) {
		seen = sighting{time: start}
	}
	if v.frozenTime.After(seen.time) {
		return v.mark.server(cloud.Unreachable)
	}
	v.server = v.mark.server(cloud.Running)
	p.remember(v)
	v.server.Age = s.time.Sub(seen.time)
	v.server.Uptime = v.uptime(seen.resource, seen.time)
	return v.server
}

func (p *platform) noteQEMUHang(node string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.qemuHangs[node] = time.Now()
}

func (p *platform) hasRecentQEMUHang(node string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Since(p.qemuHangs[node]) < qemuHangPause
}
