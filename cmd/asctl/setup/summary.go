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
	var records []string
	for _, n := range u.nodes {
		records = append(records, n.dnsRecord())
		if memory, _ := strconv.Atoi(n.facts["memory"]); memory < reservedMiB+leastUsableMiB {
			u.Print("warning: %s has %d MiB, of which a node reserves %d; see asctl host update --help", n.label, memory, reservedMiB)
		}
		if rules := n.ufwRules(); rules != "" && !n.installed {
			u.Print("warning: %s runs ufw; users, hosts and containers need these rules:%s", n.label, rules)
		}
	}
	status, _ := u.clusterStatus(ctx) // all steps have succeeded, whatever happens now
	for _, warning := range status.GetWarnings() {
		u.Print("warning: %s", warning)
	}
	use := "is the current one"
	if u.Contexts.Current != u.Name {
		use = "is not the current one: asctl context use " + u.Name
	}
	u.Print("\nContext  %s %s", u.Name, use)
	u.Print("Console  https://%s/ui/", net.JoinHostPort(u.nodes[0].name(), httpPort))
	u.Print("Token    asctl token create --description console --grant 'operator@*'")
	u.Print("DNS      for each host name of your applications: %s", strings.Join(records, ", "))
	if u.ACME.Email == "" {
		u.Print("HTTPS    run this again with --acme-email, or see asctl certificate set --help")
	}
	u.Print("Back up  %s, which has the keys to the cluster and its backups", u.dir)
	if slices.ContainsFunc(status.GetNodes(), func(m *pb.ClusterStatus_Node) bool { return m.StateLevel > status.StateLevel }) {
		u.Print("Upgrade  once you will not go back: asctl cluster finalize-upgrade")
	}
	u.Print("Alerts   asctl notification-target create team --url SLACK_WEBHOOK --format slack --findings error; --help also shows mail")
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
	switch {
	case err != nil:
		return "the address of " + n.name()
	case login.Is6():
		return "AAAA " + n.name()
	}
	return "A " + n.name()
}
