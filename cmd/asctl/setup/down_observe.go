package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// observeLeavers makes all checks of "down", and drops the hosts that have nothing of the cluster. It changes nothing.
func (d *down) observeLeavers(ctx context.Context) error {
	err := d.checkLeavers(func(l *leaver) error { return l.inspectInstallation(ctx, d.Terminal, d.authorities.known()) })
	if err != nil {
		return err
	}
	if err := cmp.Or(d.checkDistinct(), d.checkLeavers(d.checkNodeIsOurs)); err != nil {
		return err
	}
	if err := d.readMembership(ctx); err != nil {
		return err
	}
	if err := d.checkLeavers(func(l *leaver) error { return d.checkHostIsOurs(ctx, l) }); err != nil {
		return err
	}
	d.leavers = slices.DeleteFunc(d.leavers, func(l *leaver) bool {
		isKnown := l.isMember() || l.record != nil
		isHalfDone := l.facts["daemon-json-recorded"] != "" || l.facts.has("private-address")
		isMarked := l.installed || l.admits(d.SSHKey) || len(l.engine.containers) > 0 || isHalfDone
		if !isKnown && !isMarked {
			d.Print("%s: it has nothing of cluster %s", l.label, d.Name)
		}
		return !isKnown && !isMarked
	})
	switch {
	case d.status == nil:
		return nil
	case d.ends:
		d.warnOfUnnamedHosts()
		return d.checkNothingIsRented(ctx)
	}
	return d.checkClusterContinues(ctx)
}

func (d *down) checkLeavers(check func(*leaver) error) error {
	return each(d.leavers, func(l *leaver) error { return failedAt(l.label, checkHost, check(l)) })
}

func (d *down) checkDistinct() error {
	labels := map[string]string{}
	for _, l := range d.leavers {
		key := l.facts["host-keys"] + l.facts["addresses"]
		if labels[key] != "" {
			return fmt.Errorf("%s and %s are the same host: name it once", labels[key], l.label)
		}
		labels[key] = l.label
	}
	return nil
}

func (d *down) checkNodeIsOurs(l *leaver) error {
	isNode := l.facts.has(authorityFile) || l.facts.has("data") || l.running()
	if isNode && !l.installed {
		return d.dir.foreignNodeError()
	}
	return nil
}

// readMembership finds what the cluster has of each host, and whether the cluster ends.
func (d *down) readMembership(ctx context.Context) error {
	var running []string
	for _, l := range d.leavers {
		if l.running() {
			running = append(running, l.name())
		}
	}
	if err := d.dir.readYAML(downFile, &d.identity); err != nil {
		return err
	}
	status, err := d.askNodes(ctx, running...)
	if err != nil {
		d.ends = true
		d.readKeyFromNodes()
		return cmp.Or(ctx.Err(), d.checkHasEnded(err))
	}
	d.status = status
	d.hosts, err = allPages(func(token string) (*pb.ListHostsResponse, error) {
		return pb.NewHostServiceClient(d.conn).ListHosts(ctx,
			&pb.ListHostsRequest{PageSize: largestPage, PageToken: token, Consistency: d.consistency()})
	}, (*pb.ListHostsResponse).GetHosts)
	if err != nil {
		return err
	}
	for _, l := range d.leavers {
		l.member = first(status.Nodes, l.isNode)
		l.record = first(d.hosts, l.isHost)
	}
	d.ends = len(d.staying()) == 0
	return d.readClusterIdentity(ctx)
}

// isNode reports whether the host is that member. A replaced machine that has returned may have a member's id, and one
// that was installed anew has only its address.
func (l *leaver) isNode(m *pb.ClusterStatus_Node) bool {
	if !l.installed {
		return l.hasAddress(memberAddress(m)) && !isHealthy(m)
	}
	return l.hasAddress(memberAddress(m))
}

// staying returns the members that are not named.
func (d *down) staying() []*pb.ClusterStatus_Node {
	return slices.DeleteFunc(slices.Clone(d.status.Nodes), func(m *pb.ClusterStatus_Node) bool {
		return slices.ContainsFunc(d.leavers, func(l *leaver) bool { return l.member == m })
	})
}

// consistency lets a cluster end that has no majority, for example because an earlier run has stopped some nodes.
func (d *down) consistency() pb.Consistency {
	if d.status.Leader == "" {
		return pb.Consistency_STALE
	}
	return pb.Consistency_LINEARIZABLE
}

func (d *down) readClusterIdentity(ctx context.Context) error {
	if d.ClusterID != d.status.ClusterId {
		d.identity = identity{ClusterID: d.status.ClusterId}
	}
	if d.status.Leader != "" {
		key, err := pb.NewHostServiceClient(d.conn).EnsureHostSshKey(ctx, &pb.EnsureHostSshKeyRequest{ValidateOnly: true})
		d.SSHKey = key.GetPublicKey()
		return err
	}
	d.readKeyFromNodes()
	return nil
}

// readKeyFromNodes finds the SSH key if it is unknown. Only a leader tells it, but the nodes' own hosts have it.
func (d *down) readKeyFromNodes() {
	for _, l := range d.leavers {
		if l.installed {
			d.SSHKey = cmp.Or(d.SSHKey, lastLines(l.facts["authorized"], 1))
		}
	}
}

// checkHasEnded returns an error if a cluster that does not respond may still run, or start again.
func (d *down) checkHasEnded(silence error) error {
	serves := slices.ContainsFunc(d.leavers, func(l *leaver) bool { return l.ready() })
	if len(d.savedNames) == 0 && !serves { // it has ended, or has never had a leader
		return nil
	}
	startsAgain := slices.ContainsFunc(d.leavers, func(l *leaver) bool { return l.facts.has("enabled") })
	if serves || startsAgain || d.ClusterID == "" {
		return fmt.Errorf("cluster %s does not respond, so asctl can neither move instances nor save a snapshot: %w\n"+
			"Start a node, or make its port %s reachable. To give the cluster up without a snapshot and a check for "+
			"rented machines, stop its nodes and delete %s", d.Name, silence, grpcPort, d.dir.path(nodesFile))
	}
	for _, name := range slices.Sorted(maps.Values(d.savedNames)) {
		if !slices.ContainsFunc(d.leavers, func(l *leaver) bool { return l.name() == name }) {
			return fmt.Errorf("cluster %s does not respond: %w\n"+
				"If you are removing the whole cluster, name all of its nodes, also %s", d.Name, silence, name)
		}
	}
	return nil
}

func (d *down) checkHostIsOurs(ctx context.Context, l *leaver) error {
	admitsOnlyOthers := l.facts["authorized"] != "" && !l.admits(d.SSHKey)
	isRented := slices.ContainsFunc(d.hosts, func(h *pb.Host) bool { return h.Bought != nil && l.hasAddress(h.Address) })
	switch {
	case isRented:
		return errors.New("it is rented, so its host group deletes it: see asctl host list")
	case admitsOnlyOthers && !l.installed:
		return fmt.Errorf("it is a host of another cluster than %s: use that cluster's --name and directory", d.Name)
	case l.facts["engine"] == "stopped":
		return errors.New(`its Docker does not run, so its containers are unknown: run "systemctl start docker" there`)
	case l.facts["engine"] != "running":
		return l.inspectEngine(ctx, d.Terminal, false)
	}
	return cmp.Or(l.inspectEngine(ctx, d.Terminal, false), d.inspectContainers(ctx, l))
}

// leastVoters is the size from which a cluster survives the loss of a node.
const leastVoters = 3

// checkClusterContinues returns an error if the cluster cannot do without the hosts.
func (d *down) checkClusterContinues(ctx context.Context) error {
	var others []string
	voters, healthy := 0, 0
	for _, m := range d.staying() {
		others = append(others, m.Id+" at "+memberAddress(m))
		if m.Voter {
			voters++
		}
		if m.Voter && isHealthy(m) {
			healthy++
		}
	}
	toEnd := "To end the whole cluster, also name " + strings.Join(others, ", ")
	if d.status.Leader == "" {
		return fmt.Errorf("cluster %s has no leader, so no host can leave it: start a majority of its nodes\n%s.\n"+
			"If these are lost, first recover the cluster from a node that is left: see \"Most hosts die\" in docs/operate/host-failures.md",
			d.Name, toEnd)
	}
	voter := first(d.leavers, func(l *leaver) bool { return l.member.GetVoter() })
	isSafe := healthy >= leastVoters && healthy > voters/2
	if voter != nil && !isSafe {
		return fmt.Errorf("the cluster needs node %s: it takes %d healthy voters to survive a failure, and %d would remain\n"+
			"To move the node, first run \"asctl cluster up\" with a new host in its place.\n"+
			"To shrink the cluster anyway, or to leave out a dead node, first run \"asctl cluster remove-node NODE\".\n%s",
			voter.member.Id, leastVoters, healthy, toEnd)
	}
	groups, err := d.listGroups(ctx, d.consistency())
	if err != nil {
		return err
	}
	if err := d.checkLeavers(func(l *leaver) error { return d.checkCanDrain(ctx, l, groups) }); err != nil {
		return err
	}
	d.warnOfKeptVolumes(groups)
	return nil
}

func (d *down) checkCanDrain(ctx context.Context, l *leaver, groups []*pb.Group) error {
	if l.record == nil {
		return nil
	}
	if err := d.checkLeavesNoData(l, groups); err != nil {
		return err
	}
	request := &pb.DeleteHostRequest{Name: l.record.Name, ValidateOnly: true}
	_, err := pb.NewHostServiceClient(d.conn).DeleteHost(ctx, request)
	return err
}

func (d *down) warnOfUnnamedHosts() {
	for _, h := range d.hosts {
		isNamed := slices.ContainsFunc(d.leavers, func(l *leaver) bool { return l.hasAddress(h.Address) })
		switch {
		case isNamed || h.Bought != nil:
		case h.Ssh != nil:
			d.Print("warning: host %s is not named, so its containers keep running until you run this for %s, too",
				shortHost(h), h.Address)
		case h.Allocated.GetInstances() > 0:
			d.Print("warning: the instances on host %s keep running; to end them, delete their groups first", shortHost(h))
		}
	}
}

// checkNothingIsRented returns an error if a machine would cost money after the cluster has ended: one of a host group, or
// of a provider without hosts, which chooses the place itself as a cloud does.
func (d *down) checkNothingIsRented(ctx context.Context) error {
	groups, err := d.listGroups(ctx, d.consistency())
	if err != nil {
		return err
	}
	instances, err := d.listInstances(ctx, d.consistency())
	if err != nil {
		return err
	}
	rented := map[string]int{}
	for _, i := range instances {
		group := first(groups, func(g *pb.Group) bool { return strings.HasPrefix(i.Name, g.Name+"/") })
		hasHosts := slices.ContainsFunc(d.hosts, func(h *pb.Host) bool { return h.Provider == i.Provider })
		isInCloud := !hasHosts && i.Provider != path.Base(hostsParent)
		if group.GetHostGroup() != nil || isInCloud {
			rented[shortGroup(i.Name)]++
		}
	}
	if len(rented) == 0 {
		return nil
	}
	var counts []string
	for _, group := range slices.Sorted(maps.Keys(rented)) {
		counts = append(counts, fmt.Sprintf("%d of group %s", rented[group], group))
	}
	return fmt.Errorf("the cluster rents machines, which nothing would delete afterwards: %s\n"+
		"Delete these groups first, with \"asctl group delete GROUP --force --wait\"", strings.Join(counts, ", "))
}
