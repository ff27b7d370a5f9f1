package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// node is a host on the command line.
type node struct {
	*machine
	id string
	// address is where the other nodes reach it.
	address netip.Addr
	// writtenAddress is the address in its file. isIsolated reports that its address is ownPrivateAddress.
	writtenAddress netip.Addr
	isIsolated     bool
	// binary is the asserver for its architecture.
	binary binary
	// installed reports that it has files of this cluster.
	installed bool
	// Its clock is ahead of this computer's by an amount between these two.
	leastAhead, mostAhead time.Duration

	// servesSince is the time from which a balancer's checks of it can have passed.
	servesSince time.Time

	config nodeConfig
	needs  needs
	// dropsKey reports that it has a master key which the cluster's directory lacks.
	dropsKey bool
	// dropsPassword reports the same of the password of the backups.
	dropsPassword bool
	// host adds it as a Docker host.
	host *pb.CreateHostRequest

	// What steps leave for later ones.
	issued   pair
	uploaded bool
}

// name is what asctl reaches the node by.
func (n *node) name() string { return n.facts["name"] }

func (n *node) running() bool { return n.facts.has("status") }

func (n *node) ready() bool { return n.facts["status"] == statusReady }

// inspectNode collects the facts of a host, and makes the checks that need no other host.
func (u *up) inspectNode(ctx context.Context, n *node) error {
	peer, _ := n.sshServer() // a node logs in to its own host, too
	if err := n.inspect(ctx, u.Terminal, peer); err != nil {
		return err
	}
	if err := n.run(ctx, u.Terminal, script{name: "inspect-node"}); err != nil {
		return err
	}
	if err := n.run(ctx, u.Terminal, script{name: "inspect-network"}); err != nil {
		return err
	}
	if err := cmp.Or(n.checkLogin(), n.readClock(ctx)); err != nil {
		return err
	}
	n.readUptime()
	n.installed = u.authorities.known().Overlaps(n.trusted())
	used := n.facts.has(authorityFile) || n.facts.has("data") || n.running()
	switch {
	case used && !n.installed:
		return u.dir.foreignNodeError()
	case n.facts.has("edited"):
		return fmt.Errorf("/etc/as/asserver.yaml was edited on the host: put the change into %s, "+
			"and run \"cp /etc/as/written.yaml /etc/as/asserver.yaml\" on the host\n%s", u.dir.path(settingsFile), n.facts["edited"])
	case n.installed:
		n.readIdentity()
	}
	var err error
	n.binary, err = u.binaries.forArchitecture(n.facts["architecture"])
	return cmp.Or(u.checkAuthoritiesAreCurrent(n), err)
}

// readIdentity keeps the id that the node has, and its address if that is still its own.
func (n *node) readIdentity() {
	var written struct {
		ID   string `yaml:"node-id"`
		Raft string `yaml:"raft-addr"`
	}
	_ = yaml.Unmarshal([]byte(n.facts[writtenFile]), &written) // without the file, both are found as for a new node
	n.id = written.ID
	n.writtenAddress = addressOf(written.Raft)
	if slices.Contains(n.addresses(), n.writtenAddress) {
		n.address = n.writtenAddress
	}
}

// addressOf returns the IP address in HOST:PORT, or the zero value.
func addressOf(endpoint string) netip.Addr {
	parsed, _ := netip.ParseAddrPort(endpoint)
	return parsed.Addr()
}

func (n *node) readClock(ctx context.Context) error {
	asked := time.Now()
	found, err := n.shell.run(ctx, script{name: "clock"})
	if err != nil {
		return err
	}
	nanoseconds, err := strconv.ParseInt(found["time"], 10, 64)
	shown := time.Unix(0, nanoseconds)
	n.leastAhead, n.mostAhead = time.Until(shown), shown.Sub(asked)
	return err
}

const (
	maxSkew = 2 * time.Second
	// maxOwnSkew is for this computer, which only dates certificates.
	maxOwnSkew = 30 * time.Minute
)

func (n *node) checkClock(others []*node) error {
	const remedy = `correct the wrong one, for example with "timedatectl set-ntp true"`
	if n.leastAhead.Abs() > maxOwnSkew {
		return fmt.Errorf("its clock differs from this computer's by %s: %s", n.leastAhead.Abs().Round(time.Second), remedy)
	}
	for _, other := range others {
		if ahead := n.leastAhead - other.mostAhead; ahead > maxSkew {
			return fmt.Errorf("its clock is %s ahead of that of %s: %s", ahead.Round(time.Second), other.label, remedy)
		}
	}
	return nil
}

// listener is a TCP port on which a program of a host listens.
type listener struct{ host, port, program string }

func (m *machine) listening() []listener {
	var all []listener
	for line := range strings.Lines(m.facts["listeners"]) { // 0.0.0.0:80 users:(("nginx",pid=7,fd=6))
		address, users, _ := strings.Cut(strings.TrimSpace(line), " ")
		l := listener{program: "another program"}
		if words := strings.Split(users, `"`); len(words) > 1 {
			l.program = words[1]
		}
		l.host, l.port, _ = net.SplitHostPort(address)
		all = append(all, l)
	}
	return all
}

func isEverywhere(host string) bool { return slices.Contains([]string{"", "*", "0.0.0.0", "::"}, host) }

// checkPorts returns an error if another program listens on one of the addresses.
func (n *node) checkPorts(addresses []string) error {
	var taken []string
	for _, l := range n.listening() {
		isNode := l.program == "asserver" && n.installed
		for _, address := range addresses {
			host, port, _ := net.SplitHostPort(address)
			overlaps := host == l.host || isEverywhere(host) || isEverywhere(l.host)
			if port == l.port && overlaps && !isNode {
				taken = append(taken, fmt.Sprintf("port %s is taken by %s", port, l.program))
			}
		}
	}
	if taken == nil {
		return nil
	}
	slices.Sort(taken)
	return errors.New(strings.Join(slices.Compact(taken), ", ") + ": stop that, or move it to another port")
}

// hasFiles reports whether /etc/as has all these files.
func (n *node) hasFiles(files map[string][]byte) bool {
	present := strings.Split(n.facts["checksums"], "\n")
	for name, content := range files {
		if !slices.Contains(present, checksum(content)+"  ./"+name) {
			return false
		}
	}
	return true
}

// namesOf returns what callers may reach a node by. The names of its certificate stay, since others may use them.
func (u *up) namesOf(n *node) []string {
	names := []string{n.address.String(), n.name(), providers.InternalName}
	if chain, err := pki.ReadCertificates([]byte(n.facts["node.pem"])); err == nil {
		names = append(names, chain[0].DNSNames...)
		for _, ip := range chain[0].IPAddresses {
			names = append(names, ip.String())
		}
	}
	implied := []string{"localhost", "127.0.0.1", "::1", pki.Node{ID: n.id, Cluster: u.Name}.DNSName()}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return slices.Contains(implied, name) })
}

// compareMasterKeys counts the node's master keys that a file has, and those that it lacks.
func (n *node) compareMasterKeys(file []byte) (kept, dropped int) {
	for present := range strings.FieldsSeq(n.facts["master-keys"]) {
		if slices.ContainsFunc(bytes.Fields(file), func(key []byte) bool { return checksum(key) == present }) {
			kept++
		} else {
			dropped++
		}
	}
	return kept, dropped
}

func (n *node) certificateIsDue(trusted pki.Bundle) bool {
	chain, err := pki.ReadCertificates([]byte(n.facts["node.pem"]))
	if err != nil || !strings.Contains(n.facts["checksums"], "./node-key.pem") || !trusted.HasSigned(chain) {
		return true
	}
	uncovered := func(name string) bool { return chain[0].VerifyHostname(name) != nil }
	return inLastThird(chain[0]) || uncovered(n.address.String()) || uncovered(n.name()) || uncovered(providers.InternalName)
}
