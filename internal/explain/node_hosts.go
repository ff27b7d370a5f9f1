package explain

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// RunsOn reports whether the node has the name or an address of the host.
func RunsOn(n *autoscaling.Node, h *autoscaling.Host) bool { return n.ID == h.ID || hasAddressOf(n, h) }

// isNodeOfClusterUp reports whether a node has both the name and the address of the host, as `asctl cluster up` leaves
// them.
func isNodeOfClusterUp(r fsm.Reader, h *autoscaling.Host) bool {
	for n := range r.Nodes() {
		if n.ID == h.ID && hasAddressOf(n, h) {
			return true
		}
	}
	return false
}

func hasAddressOf(n *autoscaling.Node, h *autoscaling.Host) bool {
	address := hostPart(n.RaftAddress)
	ip, _ := netip.ParseAddr(address) // a name is no loopback address
	if address == "" || ip.IsLoopback() {
		return false
	}
	return address == h.Added.Address || address == hostPart(h.Added.SSHAddress)
}

// hostPart returns the HOST of HOST:PORT.
func hostPart(address string) string {
	host := address[:max(strings.LastIndexByte(address, ':'), 0)]
	return strings.Trim(host, "[]")
}

// AdviseOnDeadNodes gives each unreachable node whose host is silent, too, the advice of that host. They are one
// problem, with one remedy.
func AdviseOnDeadNodes(r fsm.Reader, findings []Finding) []Finding {
	for k, f := range findings {
		if f.Kind != "NODE_UNREACHABLE" {
			continue
		}
		if h := silentHostOfNode(r, strings.TrimPrefix(f.Resource, "nodes/")); h != nil {
			f.Cause = fmt.Sprintf("its host %s/%s does not respond either", h.Provider, h.ID)
			f.Advice, f.Command = adviseOnSilence(r, h, waitingGroups(r, h))
			findings[k] = f.inSentences()
		}
	}
	return findings
}

func silentHostOfNode(r fsm.Reader, id string) *autoscaling.Host {
	for n := range r.Nodes() {
		if n.ID != id {
			continue
		}
		for h := range r.Hosts("") {
			if h.IsSilent() && !h.StoreChanged && RunsOn(n, h) {
				return h
			}
		}
	}
	return nil
}
