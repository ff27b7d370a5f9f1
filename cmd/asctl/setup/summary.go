package setup

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// leastUsableMiB is the memory that a node should have beyond what is reserved.
const leastUsableMiB = 512

// summarize says how to use the cluster, and what is left to do.
func (u *up) summarize(ctx context.Context) {
	for _, n := range u.nodes {
		if memory, _ := strconv.Atoi(n.facts["memory"]); memory < reservedMiB+leastUsableMiB {
			u.Print("warning: %s has %d MiB, of which a node reserves %d; see asctl host update --help", n.label, memory, reservedMiB)
		}
		n.warnAboutEngine(u.Terminal)
	}
	u.warnOfUFW()
	status, _ := u.clusterStatus(ctx) // all steps have succeeded, whatever happens now
	for _, warning := range slices.Concat(u.doorWarnings(), u.virtualIPWarnings(), status.GetWarnings()) {
		u.Print("warning: %s", warning)
	}
	u.warnOfOtherMembers(status)
	use := "is the current one"
	if u.Contexts.Current != u.Name {
		use = "is not the current one: asctl context use " + u.Name
	}
	u.Print("\nContext  %s %s", u.Name, use)
	u.Print("Console  https://%s/ui/", net.JoinHostPort(u.nodes[0].name(), httpPort))
	u.Print("Token    asctl token create --description console --grant 'operator@*'")
	u.describeDoor()
	if n := u.nodes[0]; n.isIsolated && !n.installed {
		u.Print("Private  %s, which only this host reaches; a cluster that is to grow needs a private network", n.address)
	}
	if u.ACME.Email == "" {
		u.Print("HTTPS    run this again with --acme-email, or see asctl certificate set --help")
	}
	u.describePorts()
	u.describeRepository()
	u.describeStops(ctx)
	u.Print("Back up  %s, which has the keys to the cluster and its backups", u.dir)
	u.describeUpgrade(status)
	u.Print("Alerts   asctl notification-target create team --url SLACK_WEBHOOK --format slack --findings error; --help also shows mail")
	u.describeRotation(status)
}

// warnOfOtherMembers says what to do about the members that are not on the command line.
func (u *up) warnOfOtherMembers(status *pb.ClusterStatus) {
	for _, m := range status.GetNodes() {
		switch {
		case u.isOnLine(m.Id):
		case m.Health != pb.ClusterStatus_Node_HEALTHY:
			u.Print("warning: node %s is not healthy; if its host is gone: asctl cluster replace-host %[1]s root@NEW", m.Id)
		case len(status.Nodes)%2 == 0:
			u.Print("warning: node %s is not on the command line; to remove it: asctl cluster down root@%s",
				m.Id, addressOf(m.RaftAddress))
		}
	}
}

func (u *up) isOnLine(id string) bool {
	return slices.ContainsFunc(u.nodes, func(n *node) bool { return n.id == id })
}

// describeDoor says how visitors get to the nodes.
func (u *up) describeDoor() {
	var records, addresses []string
	for _, n := range u.nodes {
		records = append(records, n.dnsRecord())
		addresses = append(addresses, n.forwardingAddress())
	}
	if virtual := u.Door.virtualIP(); virtual.IsValid() {
		records = []string{addressRecord(virtual)}
		addresses = []string{virtual.String()}
	}
	if len(u.Door.proxies()) == 0 {
		u.Print("DNS      for each host name of your applications: %s", strings.Join(records, ", "))
		return
	}
	u.Print("DNS      for each host name of your applications: the address of your balancer")
	u.describeBalancer(strings.Join(addresses, ", "))
}

// forwardingAddress returns the address at which a balancer reaches the node.
func (n *node) forwardingAddress() string {
	for _, a := range n.addresses() {
		if n.isIsolated && !autoscaling.IsPrivateAddress(a) {
			return a.String()
		}
	}
	return n.address.String()
}

func addressRecord(a netip.Addr) string {
	if a.Is6() {
		return "AAAA " + a.String()
	}
	return "A " + a.String()
}

// dnsRecord returns the record by which users most likely reach the node. Behind NAT, the host does not know its public
// address, but the login may have used it.
func (n *node) dnsRecord() string {
	login, err := netip.ParseAddr(n.name())
	for _, a := range append([]netip.Addr{login}, n.addresses()...) {
		if a.Is4() && a.IsGlobalUnicast() && !autoscaling.IsPrivateAddress(a) {
			return "A " + a.String()
		}
	}
	if err != nil {
		return "the address of " + n.name()
	}
	return addressRecord(login)
}
