package setup

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// ufwRules returns further lines with the rules that the node needs, if it runs ufw.
func (u *up) ufwRules(n *node) string {
	if !n.facts.has("ufw") {
		return ""
	}
	rules := "\nufw allow 80,443,7400,7480/tcp"
	link, _ := n.linkTo(n.address)
	knowsNetwork := autoscaling.IsPrivateAddress(link.Addr()) && !link.IsSingleIP()
	switch {
	case n.isIsolated:
	case knowsNetwork:
		rules += fmt.Sprintf("\nufw prepend allow from %s   # the hosts, with all protocols", link.Masked())
	default:
		rules += "\nufw prepend allow from NETWORK   # that of the hosts"
	}
	for _, id := range slices.Sorted(maps.Keys(u.peers)) {
		isAllowed := knowsNetwork && link.Contains(u.peers[id])
		if len(u.peers) > 1 && !isAllowed {
			rules += fmt.Sprintf("\nufw prepend allow from %s   # VRRP of %s", u.peers[id], id)
		}
	}
	for _, bridge := range []string{"docker0", "as-+"} { // the second matches the networks of service names
		rules += fmt.Sprintf("\nufw allow in on %s to any port %s proto tcp", bridge, strings.Join(n.containerPorts(), ","))
	}
	return rules
}

// containerPorts returns the ports that containers use on their own node, without those that are open to all.
func (n *node) containerPorts() []string {
	ports := []string{grpcPort, httpPort, internalPort}
	for _, listener := range n.config.listeners {
		_, port, err := net.SplitHostPort(listener)
		if err == nil && !addressOf(listener).IsLoopback() && !slices.Contains([]string{"80", "443", raftPort}, port) {
			ports = append(ports, port)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// warnOfUFW prints the rules once for all nodes that need the same.
func (u *up) warnOfUFW() {
	labels := map[string][]string{}
	for _, n := range u.nodes {
		if rules := u.ufwRules(n); rules != "" {
			labels[rules] = append(labels[rules], n.label)
		}
	}
	for _, rules := range slices.Sorted(maps.Keys(labels)) {
		u.Print("warning: ufw is active on %s; visitors, hosts and containers need these rules:%s",
			strings.Join(labels[rules], ", "), rules)
	}
}
