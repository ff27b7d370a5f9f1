package plugin

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/proto/provider/v1"
)

// given returns a field that is absent if the value is zero.
func given[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

func fenceMessage(f providers.Fence) *providerv1.Fence {
	return &providerv1.Fence{Cluster: given(f.Cluster), Incarnation: given(f.Incarnation), Epoch: given(f.Epoch)}
}

func specMessage(s providers.MachineSpec) *providerv1.MachineSpec {
	m := &providerv1.MachineSpec{
		Instance: given(s.Instance), Group: given(s.Group), Zone: given(s.Zone), Host: given(s.Host),
		InstanceType: given(s.InstanceType), Image: given(s.Image), Command: s.Command, Args: s.Args, Env: s.Variables(),
		CpuMillis: given(s.CPUMillis), MemoryMib: given(s.MemoryMiB), BandwidthMbps: given(s.BandwidthMbps),
		Ports: s.Ports, UserData: given(s.UserData), Labels: s.Labels, ProviderConfig: given(string(s.Config)),
		StopTimeout: durationMessage(s.StopTimeout),
	}
	for _, d := range s.Disks {
		m.Disks = append(m.Disks, &providerv1.Disk{SizeGib: given(d.SizeGiB), Type: given(d.Type)})
	}
	return m
}

func durationMessage(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}

func timeMessage(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

// timeOf returns the zero time if the message has none.
func timeOf(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}

func machineOf(m *providerv1.Machine) providers.Machine {
	if m == nil {
		return providers.Machine{}
	}
	var endpoints []providers.PortEndpoint
	for _, e := range m.GetEndpoints() {
		endpoints = append(endpoints, providers.PortEndpoint{Port: e.GetPort(), Address: e.GetAddress()})
	}
	return providers.Machine{
		ID: m.GetId(), Instance: m.GetInstance(), Cluster: m.GetCluster(), Incarnation: m.GetIncarnation(),
		Group: m.GetGroup(), Zone: m.GetZone(), Host: m.GetHost(), State: providers.MachineState(m.GetState().String()),
		Addresses: m.GetAddresses(), Endpoints: endpoints,
		CreateTime: timeOf(m.GetCreateTime()), Message: m.GetMessage(), MinUptime: m.GetMinUptime().AsDuration(),
		PoweredOff: m.GetState().String() == string(providers.MachineStopped), // the protocol has no exit status
	}
}
