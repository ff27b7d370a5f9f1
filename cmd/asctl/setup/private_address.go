package setup

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// ownPrivateAddress is what a single node gets if its host has only public addresses. It is on an interface that leads
// nowhere, so the ports that containers publish there are closed to all other machines.
var ownPrivateAddress = netip.MustParseAddr("10.255.254.1")

// containerNetworks are that of the bridge docker0, and those of service names, unless the owner has chosen others.
const containerNetworks = "172.17.0.0/16,10.213.0.0/16"

// privateAddressUnit uses a bridge, since each host with Docker can create one.
const privateAddressUnit = `[Unit]
Description=Private address of AS
Before=docker.service asserver.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip link add as-private type bridge
ExecStart=ip address add %s/32 dev as-private
ExecStart=ip link set as-private up
ExecStopPost=-ip link delete as-private
%s
[Install]
WantedBy=multi-user.target asserver.service
`

// privateAddressUnit returns the unit for the node. Linux accepts a packet for any of its addresses on any interface, so
// the provider's other customers in the same subnet could still reach the address, or a container's own. The table raw
// comes before Docker's rules, and neither Docker nor ufw resets it.
func (n *node) privateAddressUnit() string {
	var uplinks []string
	for _, a := range assignments(n.facts) {
		if !autoscaling.IsPrivateAddress(a.Addr()) {
			uplinks = append(uplinks, a.device)
		}
	}
	slices.Sort(uplinks)
	var rules strings.Builder
	for _, device := range slices.Compact(uplinks) {
		rule := fmt.Sprintf("PREROUTING -t raw -i %s -d %s,%s -j DROP", device, ownPrivateAddress, containerNetworks)
		fmt.Fprintf(&rules, "ExecStart=iptables -w -I %s\nExecStopPost=-iptables -w -D %[1]s\n", rule)
	}
	return fmt.Sprintf(privateAddressUnit, ownPrivateAddress, &rules)
}

// choosePrivateAddress gives ownPrivateAddress to a single node that has no other private one.
func (u *up) choosePrivateAddress(n *node) error {
	others := n.addresses()
	if n.facts.has("private-address") {
		others = slices.DeleteFunc(others, func(a netip.Addr) bool { return a == ownPrivateAddress })
	}
	isPublic := len(others) > 0 && !slices.ContainsFunc(others, autoscaling.IsPrivateAddress)
	isAlone := len(u.nodes) == 1 && len(u.status.GetNodes()) <= 1
	getsIt := isAlone && isPublic && !n.installed && !u.AllowPublicAddress
	wasInterrupted := n.installed && !n.writtenAddress.IsValid() && n.facts.has("private-address")
	isWritten := n.writtenAddress == ownPrivateAddress && !slices.Contains(others, ownPrivateAddress)
	hadIt := isWritten || wasInterrupted
	if hadIt && !isAlone {
		return fmt.Errorf("its node has the address %s, which no other host can reach, so this cluster cannot grow: "+
			"create one on hosts in a private network, with another --name, and move your applications there", ownPrivateAddress)
	}
	n.isIsolated = getsIt || hadIt
	if n.isIsolated {
		n.address = ownPrivateAddress
		others = append(others, ownPrivateAddress)
	}
	if n.isIsolated || n.facts.has("private-address") { // otherwise it is left from an interrupted run
		n.facts["addresses"] = strings.Trim(fmt.Sprint(others), "[]")
	}
	if getsIt && !n.sshListensEverywhere() {
		return fmt.Errorf("the node will log in to its own host at %s, where sshd does not listen: "+
			"set \"ListenAddress 0.0.0.0\" in /etc/ssh/sshd_config, and restart sshd", ownPrivateAddress)
	}
	return nil
}

func (n *node) sshListensEverywhere() bool {
	isKnown := strings.Contains(n.facts["sshd"], "listenaddress ")
	return !isKnown || strings.Contains(n.facts["sshd"], "listenaddress 0.0.0.0:")
}

// warnOfIsolatedNode warns a new host of a node that it cannot reach. peer is that node's address.
func (m *machine) warnOfIsolatedNode(t Terminal, peer string) {
	if peer == ownPrivateAddress.String() && !m.hasAddress(peer) {
		t.Print("warning: if the node has its address %s from cluster up, no other host reaches it: "+
			"containers on %s then cannot use as.internal", peer, m.label)
	}
}

func (n *node) lacksPrivateAddress() bool {
	isInPlace := n.facts["private-address"] == checksum([]byte(n.privateAddressUnit())) && hasAddress(n.facts, ownPrivateAddress)
	return n.isIsolated && !isInPlace
}
