package setup

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// What a node leaves to asserver and the system.
const (
	reservedMiB       = 1024
	reservedCPUMillis = 500
)

// observe makes all checks, and finds the needs. It changes nothing.
func (u *up) observe(ctx context.Context) error {
	if err := u.check(checkHost, func(n *node) error { return u.inspectNode(ctx, n) }); err != nil {
		return err
	}
	if err := u.readCluster(ctx); err != nil {
		return err
	}
	if u.amend != nil {
		u.amend()
	}
	if err := cmp.Or(u.checkLine(), u.identify(), u.checkRetirement(), u.checkCount(), u.checkRepositoryIsKnown()); err != nil {
		return err
	}
	if err := u.check(checkHost, u.checkBeforeNetwork); err != nil {
		return err
	}
	if slices.ContainsFunc(u.nodes, func(n *node) bool { return !n.installed || !n.address.IsValid() }) {
		if err := u.chooseAddresses(ctx); err != nil {
			return err
		}
	}
	u.members = map[string]netip.Addr{}
	for _, m := range u.status.GetNodes() {
		if address := addressOf(m.RaftAddress); address.IsValid() {
			u.members[m.Id] = address
		}
	}
	for _, n := range u.nodes {
		u.members[n.id] = n.address
	}
	u.needsContext = u.contextDiffers()
	u.migrates = !u.keepsBuild && u.hasOlderState()
	if _, err := u.configure(u.nodes[0]); err != nil { // once, and not for each host
		return err
	}
	return u.compare(ctx)
}

// compare finds the needs of all nodes.
func (u *up) compare(ctx context.Context) error {
	if err := u.check(checkHost, func(n *node) error { return cmp.Or(u.compareNode(n), u.compareHost(n)) }); err != nil {
		return err
	}
	return u.compareVirtualIP(ctx)
}

// check makes a check on all hosts.
func (u *up) check(what action, do func(*node) error) error {
	return each(u.nodes, func(n *node) error { return failedAt(n.label, what, do(n)) })
}

// readCluster asks the nodes that run. If none does, or certificates have expired, the plan rests on the hosts alone.
func (u *up) readCluster(ctx context.Context) error {
	running := slices.IndexFunc(u.nodes, (*node).running)
	if running < 0 {
		return nil
	}
	u.exists = u.exists || slices.ContainsFunc(u.nodes, (*node).ready)
	status, err := u.clusterStatus(ctx)
	switch {
	case err != nil:
		u.Print("warning: no node responds: %v", err)
		return failedAt(u.nodes[running].label, checkNetwork, u.reachedFromHere(ctx, u.nodes[running]))
	case status.ClusterId == "":
		u.unjoined = true
		return nil
	}
	u.status, u.leader, u.exists = status, status.Leader, true
	if u.leader == "" {
		return nil
	}
	api := pb.NewHostServiceClient(u.conn)
	if u.hosts, err = listHosts(ctx, api, hostsParent); err != nil {
		return err
	}
	key, err := api.EnsureHostSshKey(ctx, &pb.EnsureHostSshKeyRequest{ValidateOnly: true})
	if u.sshKey = key.GetPublicKey(); err != nil { // this run may bring the master key that is missing
		u.Print("warning: %v", err)
	}
	return ctx.Err()
}

// checkLine refuses hosts that would become a second cluster of the same name.
func (u *up) checkLine() error {
	hasData := func(n *node) bool {
		waitsToJoin := n.running() && u.unjoined
		return n.facts.has("data") && !waitsToJoin
	}
	if u.exists && !slices.ContainsFunc(u.nodes, hasData) {
		return u.noDataError()
	}
	othersAreUnknown := u.status == nil && len(u.nodes) == 1 && strings.Contains(u.nodes[0].facts[writtenFile], "\njoin:")
	if othersAreUnknown {
		return fmt.Errorf("%s does not respond, and is one of several nodes: add the others to the command line", u.nodes[0].label)
	}
	return nil
}

func (u *up) noDataError() error {
	return fmt.Errorf("none of these hosts has the data of cluster %s: add its nodes to the command line, or choose another --name. "+
		"If all nodes have lost their data, remove %s to start an empty cluster, which can take over a backup",
		u.Name, u.dir.path(nodesFile))
}

// identify gives each node its id. A host that was installed anew is recognized by its address.
func (u *up) identify() error {
	taken := map[string]string{}
	for _, n := range u.nodes {
		for _, m := range u.status.GetNodes() {
			if address := addressOf(m.RaftAddress); n.id == "" && slices.Contains(n.addresses(), address) {
				n.id, n.address = m.Id, address
			}
		}
		isNew := n.id == ""
		n.id = cmp.Or(n.id, n.ownID())
		if m := member(u.status, n.id); isNew && m != nil {
			taken[n.id] = fmt.Sprintf("the node at %s (if that is gone: asctl cluster remove-node %s)", m.RaftAddress, n.id)
		}
		if other := taken[n.id]; other == n.label {
			return fmt.Errorf("%s is named twice", n.label)
		} else if other != "" {
			return failedAt(n.label, checkHost, nameTaken(n.id, other))
		}
		taken[n.id] = n.label
	}
	return nil
}

func nameTaken(id, by string) error {
	return fmt.Errorf(`its name %s is also that of %s: give it another one with "hostnamectl set-hostname"`, id, by)
}

func (u *up) checkCount() error {
	grows := !u.exists || slices.ContainsFunc(u.nodes, u.lacksMember)
	// To move a node, the new one joins before the old one leaves. keepalived then needs both on the line.
	members := len(u.status.GetNodes())
	moves := u.Door.virtualIP().IsValid() && members >= leastVoters && len(u.nodes) == members+1
	if grows && !moves && u.amend == nil && !slices.Contains([]int{1, 3, 5}, len(u.nodes)) {
		return fmt.Errorf("a cluster has 1, 3 or 5 nodes, not %d: name all of them, and add other hosts with \"asctl host add\"", len(u.nodes))
	}
	return nil
}

// lacksMember reports whether the cluster exists without the node.
func (u *up) lacksMember(n *node) bool {
	if u.status == nil {
		return u.exists && u.savedNames[n.id] == "" && !n.ready()
	}
	return member(u.status, n.id) == nil
}

func member(status *pb.ClusterStatus, id string) *pb.ClusterStatus_Node {
	for _, m := range status.GetNodes() {
		if m.Id == id {
			return m
		}
	}
	return nil
}

func (u *up) checkBeforeNetwork(n *node) error {
	keyIsUnknown := u.exists && u.sshKey == ""
	if !n.installed && !keyIsUnknown {
		if err := n.checkOwner(u.sshKey); err != nil {
			return err
		}
	}
	return cmp.Or(u.choosePrivateAddress(n), n.checkClock(u.nodes), n.checkPorts([]string{":" + grpcPort, ":" + raftPort}))
}

// compareNode finds what a host needs to be a node.
func (u *up) compareNode(n *node) error {
	config, err := u.configure(n)
	if err != nil {
		return err
	}
	n.config = config
	n.needs = needs{
		binary:      n.facts["binary"] != n.binary.checksum,
		certificate: n.certificateIsDue(u.authorities.wanted) || u.canLastLonger(n),
		files:       !n.hasFiles(config.files) || !n.facts.has("enabled"),
		membership:  u.lacksMember(n),
		rebuild:     u.exists && !n.installed && !u.lacksMember(n),
		recovery:    n.running() && !n.ready(),
		engine:      n.engineSteps(),
	}
	if !n.needs.binary { // any other is checked after its upload
		if err := u.checkLevel(n.binary, n.facts["installed-level"]); err != nil {
			return err
		}
	}
	n.needs.nftables = u.wantedPorts(n).Private && n.lacksNftables()
	n.needs.privateAddress = n.lacksPrivateAddress()
	outdated := n.needs.binary || n.facts["started"] != config.fingerprint
	serves := n.running() && u.exists && !n.needs.membership
	isBrokenAlone := len(u.members) == 1 && !n.ready() // a restart would wait for a leader
	n.needs.start = !serves
	if serves && outdated {
		n.needs.start, n.needs.restart = isBrokenAlone, !isBrokenAlone
	}
	kept, dropped := n.compareMasterKeys(config.files[masterKeyFile])
	if n.dropsKey = dropped > 0; n.dropsKey && kept == 0 {
		return fmt.Errorf("%s has none of the node's master keys: add the lines of /etc/as/master-key to it", u.dir.path(masterKeyFile))
	}
	return cmp.Or(u.checkRecord(n), u.checkPortsRecord(n), u.compareRepository(n), n.checkPorts(config.listeners))
}

// compareHost finds what a node needs to be a Docker host. It may be one already, under another name.
func (u *up) compareHost(n *node) error {
	n.host = &pb.CreateHostRequest{
		Parent: hostsParent, HostId: n.id, AllowPublicAddress: true, // the address has passed that check
		Host: &pb.Host{Address: n.address.String(), Reserved: &pb.Host_Reserved{CpuMillis: reservedCPUMillis, MemoryMib: reservedMiB}},
	}
	if err := n.complete(n.host); err != nil {
		return err
	}
	at := slices.IndexFunc(u.hosts, func(h *pb.Host) bool { return h.Address == n.host.Host.Address })
	if at < 0 {
		at = slices.IndexFunc(u.hosts, func(h *pb.Host) bool { return path.Base(h.Name) == n.id })
		if at >= 0 && !n.isPinnedIn(u.hosts[at]) {
			return nameTaken(n.id, "the host at "+u.hosts[at].Address)
		}
	}
	if at < 0 {
		n.needs.host = true
		return nil
	}
	record := u.hosts[at]
	n.host.HostId, n.host.Host.Reserved = path.Base(record.Name), nil // its settings stay
	n.host.Replace = !n.isPinnedIn(record) || !n.facts.has("authorized") || record.GetSsh().GetAddress() != n.host.Host.Ssh.Address
	n.needs.host = n.host.Replace || !n.admits(u.sshKey) || record.State != pb.Host_READY
	return nil
}
