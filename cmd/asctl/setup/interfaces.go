package setup

import (
	"net/netip"
	"slices"
	"strings"
)

// assignment is an address of a host, with its mask, on an interface.
type assignment struct {
	device string
	netip.Prefix
}

// assignments returns what the script inspect-network has found. Unlike addresses, it includes a virtual address.
func assignments(found facts) (all []assignment) {
	for line := range strings.Lines(found["networks"]) {
		device, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		if prefix, ok := parseNetwork(text); ok { // a point-to-point address has no mask
			all = append(all, assignment{device, prefix})
		}
	}
	return all
}

func hasAddress(found facts, address netip.Addr) bool {
	return slices.ContainsFunc(assignments(found), func(a assignment) bool { return a.Addr() == address })
}

// linkTo returns the node's own address in the subnet of another one. It prefers the one that the cluster uses.
func (n *node) linkTo(address netip.Addr) (link assignment, ok bool) {
	own := n.addresses()
	for _, a := range assignments(n.facts) {
		isBetter := !ok || a.Addr() == n.address
		if isBetter && a.Contains(address) && slices.Contains(own, a.Addr()) {
			link = a
			ok = true
		}
	}
	return link, ok
}

// isReserved reports whether an address is the first of a subnet, or its broadcast address.
func isReserved(subnet netip.Prefix, address netip.Addr) bool {
	isBroadcast := address.Is4() && !subnet.Contains(address.Next())
	return isBroadcast || address == subnet.Masked().Addr()
}
