package scheduler

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// portRules returns who may connect to the machines of the providers with private ports.
func portRules(r fsm.Reader, closers map[string]providers.PortCloser, poolPorts []uint16) *providers.PortRules {
	rules := &providers.PortRules{OpenPorts: slices.Clone(poolPorts)}
	machines := 0 // that have a node with an address
	for node := range r.Nodes() {
		hosts, ports := splitAddresses(node.GRPCAddress, node.HTTPAddress, node.RaftAddress)
		rules.Admitted = append(rules.Admitted, hosts...)
		rules.OpenPorts = append(rules.OpenPorts, ports...)
		machines += min(len(hosts), 1)
	}
	rules.NodesShareMachine = machines <= 1
	for h := range r.Hosts("") {
		if h.IsAdded() { // its owner logs in there, too
			_, ports := splitAddresses(h.Added.SSHAddress)
			rules.OpenPorts = append(rules.OpenPorts, ports...)
		}
	}
	for provider, closer := range closers {
		addresses := hostAddresses(r, provider, closer)
		for host, address := range addresses {
			rules.Admitted = append(rules.Admitted, address)
			if !closer.HasPrivatePorts() {
				continue
			}
			rules.Closed = append(rules.Closed, address)
			if h := r.Host(provider, host); h != nil {
				rules.Admitted = append(rules.Admitted, strings.Fields(h.OtherAddresses)...)
			}
		}
	}
	rules.Admitted = distinct(rules.Admitted)
	rules.Closed = distinct(rules.Closed)
	rules.OpenPorts = distinct(rules.OpenPorts)
	return rules
}

// hostAddresses returns the addresses that the provider's hosts still have. One that has left the settings keeps its
// address while it has instances.
func hostAddresses(r fsm.Reader, provider string, closer providers.PortCloser) map[string]string {
	byHost := closer.HostAddresses()
	for h := range r.Hosts(provider) {
		switch {
		case h.Bought.Leaving && h.Fenced: // its machine is deleted
			delete(byHost, h.ID)
		case h.Missing && h.Address() != "":
			if taken, _ := r.HostUse("", provider, h.ID); taken.Instances > 0 {
				byHost[h.ID] = h.Address()
			}
		}
	}
	return byHost
}

// splitAddresses returns the parts of those addresses, as HOST:PORT, that other machines can reach.
func splitAddresses(addresses ...string) (hosts []string, ports []uint16) {
	for _, address := range addresses {
		host, number, _ := net.SplitHostPort(address) // an empty one has no host
		ip, _ := netip.ParseAddr(host)
		if host == "" || host == "localhost" || ip.IsLoopback() || ip.IsUnspecified() {
			continue
		}
		port, _ := strconv.ParseUint(number, 10, 16) // 0 opens nothing
		hosts = append(hosts, host)
		ports = append(ports, uint16(port))
	}
	return hosts, ports
}

func distinct[T cmp.Ordered](values []T) []T {
	slices.Sort(values)
	return slices.Compact(values)
}
