package server

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

func (n *Node) recordedMachine(instance string) string {
	if i := n.cluster.View().FindInstance(autoscaling.InstanceID(instance)); i != nil {
		return i.MachineID
	}
	return ""
}

func (n *Node) cloudsWithCPU() map[string]bool {
	measures := map[string]bool{}
	for name, compute := range n.outside.compute {
		_, measures[name] = compute.(providers.CPUReader)
	}
	return measures
}
