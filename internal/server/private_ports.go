package server

import (
	"net"
	"strconv"

	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
)

// poolPorts returns the ports on which the node serves its pools.
func (p *Providers) poolPorts() (ports []uint16) {
	for _, settings := range p.Balancer {
		edge, ok := settings.(*builtin.Settings)
		if !ok {
			continue
		}
		for _, pool := range edge.Pools {
			for _, address := range []string{pool.Listen, pool.RedirectFrom} {
				_, number, _ := net.SplitHostPort(address) // redirect-from may be empty
				if port, err := strconv.ParseUint(number, 10, 16); err == nil {
					ports = append(ports, uint16(port))
				}
			}
		}
	}
	return ports
}

func (n *Node) hasPrivatePorts(provider string) bool {
	closer, ok := n.outside.compute[provider].(providers.PortCloser)
	return ok && closer.HasPrivatePorts()
}

func (e engines) PrivatePorts() map[string]explain.PrivatePorts {
	all := map[string]explain.PrivatePorts{}
	for name, compute := range e.compute {
		closer, ok := compute.(providers.PortCloser)
		if !ok {
			continue
		}
		ports := explain.PrivatePorts{IsOn: closer.HasPrivatePorts(), Hosts: map[string]explain.PortStatus{}}
		for host, status := range closer.PortStatuses() {
			status.Problem = text.Line(status.Problem)
			ports.Hosts[host] = explain.PortStatus(status)
		}
		all[name] = ports
	}
	return all
}
