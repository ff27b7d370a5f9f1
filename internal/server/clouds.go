package server

import "github.com/asctl/as/internal/autoscaling"

func (n *Node) recordedMachine(instance string) string {
	if i := n.cluster.View().FindInstance(autoscaling.InstanceID(instance)); i != nil {
		return i.MachineID
	}
	return ""
}
