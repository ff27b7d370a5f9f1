package plan

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// ServiceNames returns the names of the namespace with their targets, in order.
func ServiceNames(r fsm.Reader, namespace string) (names []providers.ServiceName) {
	for g := range r.NamedGroups(namespace) {
		targets := targetsOfGroup(r, g)
		for _, name := range g.ServiceNames {
			names = append(names, providers.ServiceName{Name: name, Targets: targets})
		}
	}
	slices.SortFunc(names, func(a, b providers.ServiceName) int { return strings.Compare(a.Name, b.Name) })
	return names
}

// NamedTargets returns where new connections to a port of a service name go, by instance. Case does not matter.
func NamedTargets(r fsm.Reader, namespace, name string, port int32) []providers.NameTarget {
	for g := range r.NamedGroups(namespace) {
		if g.Namespace == namespace && g.HasServiceName(name) {
			return slices.DeleteFunc(targetsOfGroup(r, g), func(t providers.NameTarget) bool { return t.Port != port })
		}
	}
	return nil
}

// targetsOfGroup returns the open ports of the group's ready instances. An instance in doubt is a target only for the
// ports that no other has: it may still work, and a refused connection certainly does not.
func targetsOfGroup(r fsm.Reader, g *autoscaling.Group) []providers.NameTarget {
	var targets, doubted []providers.NameTarget
	for i := range r.Instances(g.UID) {
		switch {
		case !isReadyForNames(g, i):
		case isInDoubt(r, g, i):
			doubted = append(doubted, TargetsOf(i, i.OpenPorts())...)
		default:
			targets = append(targets, TargetsOf(i, i.OpenPorts())...)
		}
	}
	targets = append(targets, standInTargets(g, slices.Concat(targets, doubted))...)
	served := map[int32]bool{}
	for _, t := range targets {
		served[t.Port] = true
	}
	targets = append(targets, slices.DeleteFunc(doubted, func(t providers.NameTarget) bool { return served[t.Port] })...)
	slices.SortFunc(targets, func(a, b providers.NameTarget) int {
		return cmp.Or(cmp.Compare(a.Port, b.Port), strings.Compare(a.Instance, b.Instance))
	})
	return targets
}

// isReadyForNames reports whether the instance runs, and is in service or waits only for its names.
func isReadyForNames(g *autoscaling.Group, i *autoscaling.Instance) bool {
	isReady := i.State == autoscaling.InService || assess.AwaitsOnlyNames(g, i)
	return isReady && i.MachineRunning
}

func isInDoubt(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	isUnwell := i.Health == autoscaling.HealthUnhealthy || i.FailingPool() != nil || isUnhealthy(g.For(i), i)
	return isUnwell || IsOnSilentHost(r, i)
}

// IsOnSilentHost reports whether the instance has a host that does not respond.
func IsOnSilentHost(r fsm.Reader, i *autoscaling.Instance) bool {
	h := r.Host(i.Provider, i.Host)
	return h != nil && h.IsSilent()
}

// TargetsOf returns the instance's targets for those of the ports at which it is reached.
func TargetsOf(i *autoscaling.Instance, ports []int32) (targets []providers.NameTarget) {
	for _, port := range ports {
		text, at, _ := i.Reach(port)
		if ip, err := netip.ParseAddr(text); err == nil {
			targets = append(targets, providers.NameTarget{
				Port: port, Instance: string(i.ID), Host: i.Host, Address: netip.AddrPortFrom(ip, uint16(at)),
			})
		}
	}
	return targets
}

// standInTargets returns all ports of the machines that serve after a restore until instances do. An instance has
// precedence at its address.
func standInTargets(g *autoscaling.Group, taken []providers.NameTarget) (targets []providers.NameTarget) {
	for _, m := range g.StandIns {
		if m.DrainUntil != 0 {
			continue
		}
		i := instanceFor(m)
		var ports []int32
		for _, e := range i.Endpoints() {
			ports = append(ports, e.Port)
		}
		if len(ports) == 0 && m.Port != 0 {
			ports = append(ports, m.Port)
		}
		targets = append(targets, TargetsOf(i, ports)...)
	}
	return slices.DeleteFunc(targets, func(t providers.NameTarget) bool {
		return slices.ContainsFunc(taken, func(other providers.NameTarget) bool { return other.Address == t.Address })
	})
}

// SameNames reports whether both have the same names with the same targets.
func SameNames(a, b []providers.ServiceName) bool {
	return slices.EqualFunc(a, b, func(a, b providers.ServiceName) bool {
		return a.Name == b.Name && slices.Equal(a.Targets, b.Targets)
	})
}

// NameHost is a host of a compute provider.
type NameHost struct{ Provider, Host string }

// HostsOfNamespace returns the hosts that have instances, jobs or stand-ins of the namespace.
func HostsOfNamespace(r fsm.Reader, namespace string) map[NameHost]bool {
	hosts := map[NameHost]bool{}
	for g := range r.Groups(namespace) {
		for h := range r.HostsOfGroup(g.UID) {
			hosts[NameHost{h.Provider, h.ID}] = true
		}
		for _, m := range g.StandIns {
			hosts[NameHost{m.Provider, m.Host}] = true
		}
	}
	return hosts
}
