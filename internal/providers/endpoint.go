package providers

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
)

// PortEndpoint is where one port of a machine is reached. No two running machines have the same one.
type PortEndpoint struct {
	Port    int32  // one of the specification's
	Address string // IP address and port, such as "10.0.0.11:32768" or "[fd00::11]:32768"
}

// EndpointReporter is implemented by compute providers that know beforehand which machines get endpoints.
//
// ReportsEndpoints reports whether machines of the specification may get some, or a shared address. Pools and probes can
// then use only the ports of the specification.
type EndpointReporter interface {
	ReportsEndpoints(spec MachineSpec) bool
}

// maxEndpoints is more than a configuration has ports.
const maxEndpoints = 256

// cleanEndpoints leaves the valid endpoints, in canonical form and by port. If one is not valid, the address counts as
// shared: its port would otherwise be reached there, where another program may listen.
func (m *Machine) cleanEndpoints() {
	var valid []PortEndpoint
	for _, e := range m.Endpoints {
		at, err := netip.ParseAddrPort(e.Address)
		if ip := at.Addr(); err != nil || at.Port() == 0 || ip.IsUnspecified() || ip.Zone() != "" || len(valid) == maxEndpoints {
			m.SharedAddress = true
			continue
		}
		valid = append(valid, PortEndpoint{e.Port, netip.AddrPortFrom(at.Addr().Unmap(), at.Port()).String()})
	}
	slices.SortStableFunc(valid, func(a, b PortEndpoint) int { return cmp.Compare(a.Port, b.Port) })
	m.Endpoints = valid
}

// CheckPortVariable returns an error if env sets PORT to another value than the provider does: the first of the ports.
func (s MachineSpec) CheckPortVariable() error {
	value, set := s.Variables()["PORT"]
	if set && len(s.Ports) > 0 && value != strconv.Itoa(int(s.Ports[0])) {
		return Errorf(InvalidConfiguration, "env: PORT is set by the provider, to the first of ports: %d", s.Ports[0])
	}
	return nil
}
