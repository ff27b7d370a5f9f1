package docker

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

const tableName = "inet as_private_ports"

// tableRemoval declares the table first, because nft refuses to delete one that does not exist.
const tableRemoval = "table " + tableName + "\ndelete table " + tableName + "\n"

// portTable is the content of a host's nftables table.
type portTable struct {
	closed    []netip.Addr   // of the hosts whose ports are private
	openPorts []uint16       // on those
	admitted  []netip.Addr   // of nodes and hosts
	allow     []netip.Prefix // of the settings
	relays    []relaySource  // on this host
	bridges   []string       // of the namespaces on this host
	home      string         // the bridge of the settings' network
	// isShared is set if relays leave through home, where they have no fixed address. All its containers are admitted.
	isShared bool
}

// relaySource is where the connections of a relay come from.
type relaySource struct {
	bridge  string
	address netip.Addr
}

// text returns the commands that replace the table in one transaction. The first line names the chain that judges
// clients, whose name changes with the content.
func (t portTable) text() string {
	guard := "guard_" + shortHash(t.chains("guard"))
	return "# " + guard + "\n" + tableRemoval + "table " + tableName + " {\n" + t.chains(guard) + "}\n"
}

func (t portTable) chains(guard string) string {
	return chain("refuse", []string{"meta l4proto tcp reject with tcp reset", "reject"}) +
		chain(guard, t.guardRules()) +
		chain("prerouting", t.publishedRules(guard)) +
		chain("forward", t.directRules(guard))
}

// guardRules admit or refuse a new connection. A container of a namespace is refused whichever address it has.
func (t portTable) guardRules() []string {
	rules := []string{`iifname "lo" accept`}
	var relays []string
	for _, r := range t.relays {
		relays = append(relays, fmt.Sprintf("iifname %q ip saddr %s accept", r.bridge, r.address))
	}
	rules = append(rules, distinct(relays)...)
	if t.isShared {
		rules = append(rules, fmt.Sprintf("iifname %q accept", t.home))
	}
	rules = append(rules, fmt.Sprintf("iifname %q goto refuse", bridgePrefix+"*"))
	for _, match := range addressMatches("saddr", t.admitted) {
		rules = append(rules, match+" accept")
	}
	for _, network := range t.allow { // a set must have no networks that overlap
		rules = append(rules, fmt.Sprintf("%s saddr %s accept", family(network.Addr()), network))
	}
	return append(rules, "goto refuse")
}

// publishedRules come before Docker's NAT. They judge only the first packet of a connection: the host's own outgoing
// connections have ports of the same range.
func (t portTable) publishedRules(guard string) []string {
	rules := []string{
		"type filter hook prerouting priority -110; policy accept;",
		"meta l4proto != tcp accept",
		"tcp flags & (syn | ack) != syn accept",
	}
	var open []string
	for _, port := range t.openPorts {
		if port >= firstHostPort && port <= lastHostPort {
			open = append(open, strconv.Itoa(int(port)))
		}
	}
	if len(open) > 0 {
		rules = append(rules, "tcp dport "+setOf(open)+" accept")
	}
	for _, match := range addressMatches("daddr", t.closed) {
		rules = append(rules, fmt.Sprintf("%s tcp dport %d-%d jump %s", match, firstHostPort, lastHostPort, guard))
	}
	return rules
}

// directRules judge connections to the containers' own addresses. Nobody needs those of a namespace, and another host's
// containers would come with the address of that host. Attached containers are reached on the home bridge.
//
// The wildcard covers a namespace's bridge also if the table could not be extended.
func (t portTable) directRules(guard string) []string {
	rules := []string{
		"type filter hook forward priority -10; policy accept;",
		"ct state != new accept",
		"ct status dnat accept",
	}
	for _, bridge := range append(distinct(t.bridges), bridgePrefix+"*") {
		rules = append(rules, fmt.Sprintf("oifname %[1]q iifname != %[1]q goto refuse", bridge))
	}
	return append(rules, fmt.Sprintf("oifname %[1]q iifname != %[1]q jump %s", t.home, guard))
}

func chain(name string, rules []string) string {
	return "\tchain " + name + " {\n\t\t" + strings.Join(rules, "\n\t\t") + "\n\t}\n"
}

// addressMatches returns an expression for each family that the addresses have.
func addressMatches(field string, addresses []netip.Addr) (matches []string) {
	byFamily := map[string][]string{}
	for _, a := range addresses {
		byFamily[family(a)] = append(byFamily[family(a)], a.String())
	}
	for _, name := range []string{"ip", "ip6"} {
		if members := byFamily[name]; len(members) > 0 {
			matches = append(matches, name+" "+field+" "+setOf(members))
		}
	}
	return matches
}

func family(a netip.Addr) string {
	if a.Is4() {
		return "ip"
	}
	return "ip6"
}

func setOf(members []string) string { return "{ " + strings.Join(distinct(members), ", ") + " }" }

func distinct(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
