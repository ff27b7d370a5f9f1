package explain

import (
	"fmt"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about who can connect to containers.
const (
	KindPortsOpen       = "PORTS_OPEN"
	KindPortsNotPrivate = "PORTS_NOT_PRIVATE"
	KindPublicAddress   = "HOST_PUBLIC_ADDRESS"
)

// PrivatePorts is what the leader knows of a provider that can keep the ports of its containers private.
type PrivatePorts struct {
	IsOn  bool
	Hosts map[string]PortStatus // lacks those that it has not tried yet
}

// PortStatus is the result of the last attempt to close the ports of a host.
type PortStatus struct {
	Problem, Advice string   // "": they are closed
	Unprotected     []string // the instances from before the setting
}

// IsClosed reports whether the ports of the host are known to be private.
func (p PrivatePorts) IsClosed(host string) bool {
	status, isKnown := p.Hosts[host]
	return isKnown && status.Problem == ""
}

// WithoutPublicAddresses drops the findings about the public addresses of hosts whose provider has private ports.
// PORTS_OPEN tells where those do not hold.
func WithoutPublicAddresses(found []Finding, byProvider map[string]PrivatePorts) []Finding {
	for provider, ports := range byProvider {
		if ports.IsOn {
			found = slices.DeleteFunc(found, func(f Finding) bool {
				return f.Kind == KindPublicAddress && strings.HasPrefix(f.Resource, autoscaling.HostResource(provider, ""))
			})
		}
	}
	return found
}

// NotPrivateFindings returns a notice for each provider without private ports whose instances others can reach.
func NotPrivateFindings(r fsm.Reader, byProvider map[string]PrivatePorts) []Finding {
	f := &finder{Reader: r}
	publishes := func(h *autoscaling.Host) bool {
		address, err := netip.ParseAddr(h.Address())
		taken, _ := r.HostUse("", h.Provider, h.ID)
		return err == nil && !address.IsLoopback() && taken.Instances > 0
	}
	for _, provider := range slices.Sorted(maps.Keys(byProvider)) {
		hosts := slices.DeleteFunc(slices.Collect(r.Hosts(provider)), func(h *autoscaling.Host) bool { return !publishes(h) })
		if byProvider[provider].IsOn || len(hosts) == 0 {
			continue
		}
		found := Finding{
			Kind: KindPortsNotPrivate, Severity: Notice, Resource: "cluster",
			Problem: "the ports of the containers of provider " + provider + " are open to other namespaces, " +
				"and to all that reach the hosts",
			Cause:  "the provider has no `private-ports` in the nodes' settings",
			Advice: "turn them on, and list outside balancers and monitoring in their `allow`",
		}
		if slices.ContainsFunc(hosts, (*autoscaling.Host).IsAdded) {
			found.Command = "asctl cluster up --private-ports"
		}
		f.add(found)
	}
	return f.found
}

// OpenHostFindings returns a warning for each host on which private ports do not hold.
func OpenHostFindings(r fsm.Reader, byProvider map[string]PrivatePorts) []Finding {
	f := &finder{Reader: r}
	for h := range r.Hosts("") {
		status := byProvider[h.Provider].Hosts[h.ID]
		if status.Problem == "" || h.IsSilent() {
			continue
		}
		f.add(Finding{
			Kind: KindPortsOpen, Severity: Warning, Resource: autoscaling.HostResource(h.Provider, h.ID),
			Problem: fmt.Sprintf("the ports of the containers on host %s/%s are not private", h.Provider, h.ID),
			Cause:   status.Problem, Advice: status.Advice,
			Next: "its containers run, and may reach the ports of other hosts too; the leader keeps trying",
		})
	}
	return f.sorted()
}

// OpenInstanceFindings returns a warning for each group with containers from before private ports.
func OpenInstanceFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], byProvider map[string]PrivatePorts) []Finding {
	unprotected := map[string]bool{}
	for _, ports := range byProvider {
		for _, status := range ports.Hosts {
			for _, id := range status.Unprotected {
				unprotected[id] = true
			}
		}
	}
	if len(unprotected) == 0 {
		return nil
	}
	f := &finder{Reader: r}
	for g := range groups {
		count := 0
		for i := range r.Instances(g.UID) {
			if unprotected[string(i.ID)] {
				count++
			}
		}
		if count == 0 || isGoing(g) {
			continue
		}
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(Finding{
			Kind: KindPortsOpen, Severity: Warning, Resource: name, Group: name,
			Problem: fmt.Sprintf("group %s has %s from before private ports", g.ID, countOf(count, "container")),
			Cause:   "such a container may share its network with other namespaces, and can forge the address of a relay",
			Command: refreshAll(g),
		})
	}
	return f.found
}
