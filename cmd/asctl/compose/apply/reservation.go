package apply

import (
	"slices"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// reserveMemory gives the group the service's memory reservation, unless no host has that much.
func (p *planner) reserveMemory(t *Turn) {
	mib := t.MemoryReservationMiB
	if mib == 0 {
		return
	}
	holds := func(h *pb.Host) bool { return h.Allocatable.GetMemoryMib() == 0 || h.Allocatable.GetMemoryMib() >= mib }
	if hosts := p.hosts(); len(hosts) > 0 && !slices.ContainsFunc(hosts, holds) {
		p.warn("service %s reserves %d MiB of memory, which no host has: AS ignores that, and measures what it needs", t.Name, mib)
		return
	}
	t.Group.MemoryReservationMib = mib
}
