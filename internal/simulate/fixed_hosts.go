package simulate

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
)

const maxFixedHosts = 1000

// What "asctl cluster up" reserves on a node.
const (
	nodeReservedCPUMillis = 500
	nodeReservedMiB       = 1024
)

// fixedShape returns a fixed host: the host group's machine, which also runs a node of the cluster.
func (c Candidate) fixedShape(o HostOptions) hostplan.Shape {
	node := c.Hosts.HostGroup.NewHost(o.CPUMillis, o.MemoryMiB)
	node.Settings.Reserved = autoscaling.Reserved{CPUMillis: nodeReservedCPUMillis, MemoryMiB: nodeReservedMiB}
	return hostplan.Shape{Labels: node.Settings.Labels, Capacity: node.Allocatable()}
}

func (h *hosted) addFixedHosts() {
	for n := range h.options.Fixed {
		id := fmt.Sprintf("fixed-%04d", n)
		h.byID[id] = &host{Host: hostplan.Host{Shape: h.fixed, ID: id}, isFixed: true}
		h.hosts = append(h.hosts, h.byID[id])
	}
}

// instancesOn returns how many instances an empty host of the shape takes.
func (h *hosted) instancesOn(shape hostplan.Shape) int64 {
	count, _ := h.demand.Fit(shape.Capacity, autoscaling.Resources{})
	if h.demand.OnePerHost {
		return min(count, 1)
	}
	return count
}
