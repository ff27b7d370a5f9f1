package apply

import (
	"slices"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// reserveMemory gives the group the service's memory reservation, unless the cluster cannot use it.
func (p *planner) reserveMemory(t *Turn) {
	mib := t.MemoryReservationMiB
	if mib == 0 {
		return
	}
	holds := func(h *pb.Host) bool { return h.Allocatable.GetMemoryMib() == 0 || h.Allocatable.GetMemoryMib() >= mib }
	switch hosts := p.hosts(); {
	case !p.HasLevel7:
		p.warn("the memory reservation of service %s is ignored, as it needs state level 7: "+
			"upgrade the nodes, run asctl cluster finalize-upgrade, and apply again", t.Name)
	case len(hosts) > 0 && !slices.ContainsFunc(hosts, holds):
		p.warn("service %s reserves %d MiB of memory, which no host has: AS ignores that, and measures what it needs", t.Name, mib)
	default:
		t.Group.MemoryReservationMib = mib
	}
}
