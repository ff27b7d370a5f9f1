package cloud

import (
	"maps"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// The labels of the service. Their keys and values suit the strictest cloud.
const (
	labelPrefix      = "as."
	ClusterLabel     = labelPrefix + "cluster"
	InstanceLabel    = labelPrefix + "instance"
	incarnationLabel = labelPrefix + "incarnation"
	NamespaceLabel   = labelPrefix + "namespace"
	GroupLabel       = labelPrefix + "group"
	zoneLabel        = labelPrefix + "zone"
)

// Name returns the name of an instance's server.
func Name(instance string) string { return "as-" + instance }

func labelsOf(fence providers.Fence, spec providers.MachineSpec) map[string]string {
	namespace, group, _ := strings.Cut(strings.TrimPrefix(spec.Group, "namespaces/"), "/groups/")
	labels := map[string]string{}
	maps.Copy(labels, spec.Labels)
	maps.Copy(labels, map[string]string{
		ClusterLabel: fence.Cluster, incarnationLabel: fence.Incarnation, InstanceLabel: spec.Instance,
		NamespaceLabel: namespace, GroupLabel: group, zoneLabel: spec.Zone,
	})
	return labels
}

// checkOwner returns an error unless the caller may change the server.
func (s Server) checkOwner(fence providers.Fence) error {
	if s.Labels[ClusterLabel] != fence.Cluster {
		return providers.Errorf(providers.Conflict, "server %s lacks the label %s=%s, and is left alone",
			s.ID, ClusterLabel, fence.Cluster)
	}
	return fence.Check(s.Labels[incarnationLabel], 0)
}

var machineStates = map[State]providers.MachineState{
	Building: providers.MachineBuilding, Failed: providers.MachineBuilding, Starting: providers.MachineBuilding,
	Deleting: providers.MachineBuilding, Unconfigured: providers.MachineBuilding, Unreachable: providers.MachineBuilding,
	Off: providers.MachineCreated, Running: providers.MachineRunning, Stopped: providers.MachineStopped,
}

func (s Server) machine() providers.Machine {
	return providers.Machine{
		ID: s.ID, Instance: s.Labels[InstanceLabel], Cluster: s.Labels[ClusterLabel],
		Incarnation: s.Labels[incarnationLabel], Zone: s.Labels[zoneLabel], Type: s.Type,
		Group: autoscaling.GroupResource(s.Labels[NamespaceLabel], s.Labels[GroupLabel]),
		State: machineStates[s.State], Addresses: s.Addresses, CreateTime: s.CreateTime, Message: s.Message,
		ImageDigest: s.Image, PoweredOff: s.PoweredOff, Interrupted: s.Interrupted,
	}
}
