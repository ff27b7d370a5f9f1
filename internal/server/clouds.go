package server

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

func (n *Node) recordedMachine(instance string) string {
	if i := n.cluster.View().FindInstance(autoscaling.InstanceID(instance)); i != nil {
		return i.MachineID
	}
	return ""
}

func (n *Node) isLive(instance string) bool {
	i := n.cluster.View().FindInstance(autoscaling.InstanceID(instance))
	return i != nil && !i.State.Final()
}

func (n *Node) isPending(instance string) bool {
	i := n.cluster.View().FindInstance(autoscaling.InstanceID(instance))
	return i != nil && i.State.Launching()
}

func (n *Node) leavingFor(instance string) time.Duration {
	return assess.LeavingFor(n.cluster.View().Reader, autoscaling.InstanceID(instance), n.cluster.Now())
}

func (n *Node) liveMachines(provider string) map[string]string {
	instances := map[string]string{}
	v := n.cluster.View()
	for g := range v.LiveGroups() {
		for i := range v.Instances(g.UID) {
			if i.Provider == provider && i.HasMachine() {
				instances[i.MachineID] = string(i.ID)
			}
		}
	}
	return instances
}

func (n *Node) isReleased(provider, machineID string) bool {
	return n.cluster.View().Released(provider, machineID) != nil
}

func (n *Node) recordedStore(provider string) string {
	if s := n.cluster.View().ProviderStore(provider); s != nil {
		return s.Store
	}
	return ""
}
