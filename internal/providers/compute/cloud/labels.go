package cloud

import (
	"cmp"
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
	// AttachedLabel has the id of a server that the service has not launched for its instance.
	AttachedLabel  = labelPrefix + "attached"
	entrustedLabel = labelPrefix + "entrusted"
	parkedLabel    = labelPrefix + "parked"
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

// checkInstance returns an error unless the caller may change the server as that of the instance.
func (s Server) checkInstance(fence providers.Fence, instance string) error {
	if s.Labels[InstanceLabel] == instance || s.HasUnknownLabels {
		return s.checkOwner(fence)
	}
	label := InstanceLabel + "=" + instance
	if s.Labels[ClusterLabel] != fence.Cluster {
		label = ClusterLabel + "=" + fence.Cluster
	}
	return providers.Errorf(providers.Conflict, "server %s lacks the label %s, and %w", s.ID, label, providers.ErrLeftAlone)
}

var machineStates = map[State]providers.MachineState{
	Building: providers.MachineBuilding, Failed: providers.MachineBuilding, Starting: providers.MachineBuilding,
	Deleting: providers.MachineBuilding, Unconfigured: providers.MachineBuilding, Unreachable: providers.MachineBuilding,
	Off: providers.MachineCreated, Running: providers.MachineRunning, Stopped: providers.MachineStopped,
}

func (s Server) machine() providers.Machine {
	m := providers.Machine{
		ID: s.ID, Instance: s.Labels[InstanceLabel], Cluster: s.Labels[ClusterLabel],
		Incarnation: s.Labels[incarnationLabel], Zone: cmp.Or(s.Labels[zoneLabel], s.Zone), Type: s.Type,
		State: machineStates[s.State], Addresses: s.Addresses, CreateTime: s.CreateTime, Message: s.Message,
		ImageDigest: s.Image, PoweredOff: s.PoweredOff, Interrupted: s.Interrupted, Attached: s.isAttached(), Kept: s.isKept(),
		Restartable: true, InDoubt: s.InDoubt,
	}
	if s.isParked() {
		m.State = providers.MachineParked
		m.Message = "it is parked"
	}
	if group := s.Labels[GroupLabel]; group != "" {
		m.Group = autoscaling.GroupResource(s.Labels[NamespaceLabel], group)
	}
	return m
}
