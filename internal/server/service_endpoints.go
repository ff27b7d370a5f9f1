package server

import (
	"fmt"
	"net/netip"

	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

// serviceEndpoints implements providers.Dependencies.ServiceEndpoints.
func (n *Node) serviceEndpoints(namespace, name string, port int32) ([]netip.AddrPort, error) {
	view := n.cluster.View()
	var endpoints []netip.AddrPort
	for _, target := range plan.NamedTargets(view.Reader, namespace, name, port) {
		endpoints = append(endpoints, target.Address)
	}
	if len(endpoints) == 0 {
		return nil, whyNoEndpoint(view.Reader, namespace, name, port)
	}
	return endpoints, nil
}

func whyNoEndpoint(r fsm.Reader, namespace, name string, port int32) error {
	for g := range r.Groups(namespace) {
		switch {
		case !g.HasServiceName(name):
		case r.Counts(g.UID).Serving == 0:
			return fmt.Errorf("group %s of namespace %s has the service name %s, but no ready instance",
				g.ID, namespace, name)
		default:
			return fmt.Errorf("no ready instance of group %s of namespace %s has port %d: name a port of its configuration",
				g.ID, namespace, port)
		}
	}
	return fmt.Errorf("no group of namespace %s has the service name %s: add it to a group's `serviceNames`",
		namespace, name)
}
