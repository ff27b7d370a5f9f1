package assess

import (
	"net/netip"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// ProbePort returns the port that the group's probe checks: its own, else the first of the version, which may be nil,
// else 80. In a group without a probe, it returns the port that shows whether a warm instance is ready.
func ProbePort(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) int32 {
	switch g = g.ForVersion(v); {
	case !Probes(g) && len(g.Balancers) > 0 && g.Balancers[0].Port != 0:
		return g.Balancers[0].Port
	case Probes(g) && g.HealthCheck.Probe.Port != 0:
		return g.HealthCheck.Probe.Port
	case v != nil && len(v.Template.Ports) > 0:
		return v.Template.Ports[0]
	}
	return 80
}

// checkPorts returns an error if a pool or the probe of the group uses a port that the version does not list.
func checkPorts(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Error {
	for _, b := range g.Balancers {
		if port := TargetPort(b, v); !slices.Contains(v.Template.Ports, port) {
			return MissingDependency("balancers", note.PortNotListed(port, g.Configuration.ID))
		}
	}
	if Probes(g) && !slices.Contains(v.Template.Ports, ProbePort(g, v)) {
		return MissingDependency("health_check.probe.port", note.PortNotListed(ProbePort(g, v), g.Configuration.ID))
	}
	return nil
}

// usedPorts returns the ports of the instance that pools and the probe connect to.
func usedPorts(r fsm.Reader, i *autoscaling.Instance) (ports []int32) {
	for _, b := range i.Balancers {
		ports = append(ports, b.Port)
	}
	if g := r.Group(i.Group).For(i); Probes(g) {
		ports = append(ports, ProbePort(g, r.ConfigurationVersion(i.Configuration, i.Version)))
	}
	return ports
}

// UnreachablePort returns why a pool or the probe cannot reach the running machine of the instance; "" if all can.
func UnreachablePort(r fsm.Reader, i *autoscaling.Instance) note.Note {
	if i.Published == nil {
		return ""
	}
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	for _, port := range usedPorts(r, i) {
		if _, _, ok := i.Reach(port); !ok || v != nil && !slices.Contains(v.Template.Ports, port) {
			return note.PortUnpublished(port)
		}
	}
	return ""
}

// endpointsOf returns where the instance is reached: at the ports that it lists, and at those that are used.
func endpointsOf(r fsm.Reader, i *autoscaling.Instance) (endpoints []netip.AddrPort) {
	ports := usedPorts(r, i)
	if v := r.ConfigurationVersion(i.Configuration, i.Version); v != nil {
		ports = append(ports, v.Template.Ports...)
	}
	for _, e := range i.Endpoints() {
		ports = append(ports, e.Port)
	}
	for _, port := range ports {
		text, at, _ := i.Reach(port)
		if ip, err := netip.ParseAddr(text); err == nil {
			endpoints = append(endpoints, netip.AddrPortFrom(ip, uint16(at)))
		}
	}
	return endpoints
}

// EndpointConflict returns a running instance that may get the requests for this one, or whose requests this one may
// get, and a note that says so. Instances that nobody reaches, such as workers on two hosts, may have the same address.
func EndpointConflict(r fsm.Reader, i *autoscaling.Instance) (*autoscaling.Instance, note.Note) {
	for _, ip := range i.IPs() {
		for _, other := range r.InstancesAt(ip) {
			if other.ID == i.ID || mayHost(r, i, other) || mayHost(r, other, i) || !holdsAgainst(other, i) {
				continue
			}
			ours, theirs := endpointsOf(r, i), endpointsOf(r, other)
			endpoint := answeredBy(other, theirs, ours)
			if endpoint == "" {
				endpoint = answeredBy(i, ours, theirs)
			}
			if endpoint != "" {
				return other, describeConflict(r, i, other, endpoint)
			}
		}
	}
	return nil, ""
}

// mayHost reports whether a is a bought host of b's provider. Its tenants, or a former host's, have its address.
func mayHost(r fsm.Reader, a, b *autoscaling.Instance) bool {
	return r.HostGroup(b.Provider) != nil && r.HostGroup(b.Provider).UID == a.Group
}

// holdsAgainst reports whether the other instance's claim to its endpoints counts against i. Of two machines that have
// not passed step START, the one that ran first has them.
func holdsAgainst(other, i *autoscaling.Instance) bool {
	return other.MachineRunning || other.RunningSince != 0 && (i.RunningSince == 0 || other.RunningSince <= i.RunningSince)
}

// answeredBy returns one of the endpoints at which the instance may answer, or "". It may at its own ones, and at any
// port of an address that is not published.
func answeredBy(i *autoscaling.Instance, own, endpoints []netip.AddrPort) string {
	for _, e := range endpoints {
		if slices.Contains(own, e) || i.Published == nil && e.Addr().String() == i.Addresses[0] {
			return e.String()
		}
	}
	return ""
}

func describeConflict(r fsm.Reader, i, other *autoscaling.Instance, endpoint string) note.Note {
	taken := note.EndpointForeign(endpoint) // whoever reads it may have no access to the other namespace
	if g := r.Group(other.Group); g.Namespace == r.Group(i.Group).Namespace {
		taken = note.EndpointTaken(endpoint, other.ID, g.ID, other.Host)
	}
	if i.Host != other.Host && i.Published == nil && other.Published == nil {
		return note.AddressTaken(taken)
	}
	return taken
}
