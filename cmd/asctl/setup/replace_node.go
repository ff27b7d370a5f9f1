package setup

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const copyBinary action = "copy its asserver"

// replaceNode runs "up" on the other nodes and the new machine, as if the old one had been removed already. So the new
// machine has passed all checks before anything is removed.
func (r *replacement) replaceNode(ctx context.Context) error {
	defer func() {
		for _, n := range r.nodes {
			if n.machine != r.new {
				n.shell.close()
			}
		}
	}()
	if err := cmp.Or(r.checkRemainingCount(), r.readLocal()); err != nil {
		return err
	}
	if err := r.logInToOthers(ctx); err != nil {
		return err
	}
	if err := r.useClusterBuild(ctx); err != nil {
		return err
	}
	others := r.nodes
	successor := &node{machine: r.new}
	r.nodes = append(r.nodes, successor)
	r.amend = func() {
		r.forgetOld()
		r.avoidOldID(successor)
	}
	if err := r.reconnect(); err != nil {
		return err
	}
	if err := r.observe(ctx); err != nil {
		return err
	}
	r.inherit(successor.host)
	r.announceMigration()
	if err := r.confirmReplacement(ctx, restartQuestion(others)); err != nil {
		return err
	}
	rest := &up{Options: r.Options, dir: r.dir, situation: situation{nodes: others}}
	if err := rest.confirm(ctx); err != nil {
		return err
	}
	if err := r.confirmPorts(ctx); err != nil {
		return err
	}
	preparation, changes := r.plan()
	if err := r.prepare(ctx, preparation); err != nil {
		return err
	}
	if err := r.exchange(ctx, successor, changes); err != nil {
		r.discard(ctx)
		return errors.Join(err, fmt.Errorf("to continue, run the same command again, with %s as the old host", r.old.id))
	}
	if err := r.finishVolumes(ctx); err != nil {
		return err
	}
	if !r.DryRun {
		r.summarizeReplacement(successor)
	}
	return nil
}

// checkRemainingCount refuses one of the other nodes as the new machine. A fourth one that "up" has added is welcome.
func (r *replacement) checkRemainingCount() error {
	remaining := len(r.cluster.Nodes) - 1
	if r.removesMember() && r.newMember() != nil && remaining%2 == 0 {
		return fmt.Errorf("%s is node %s already, so the cluster would be left with %d nodes: name a new machine",
			r.new.label, r.newMember().Id, remaining)
	}
	return nil
}

// logInToOthers logs in to the nodes that stay. Each must show by its address that it is the node that was meant.
func (r *replacement) logInToOthers(ctx context.Context) error {
	for _, target := range r.Targets {
		if err := r.logInToOther(ctx, target); err != nil {
			return err
		}
	}
	for _, m := range r.cluster.Nodes {
		isOpen := func(n *node) bool { return n.hasAddress(memberAddress(m)) }
		if m == r.old.member || m == r.newMember() || slices.ContainsFunc(r.nodes, isOpen) {
			continue
		}
		target := r.guessLogin(m)
		err := r.logInToOther(ctx, target)
		switch {
		case err == nil:
		case isHealthy(m):
			return errors.Join(err, fmt.Errorf("node %s must learn of the new one, and %s was a guess: "+
				"say how you log in to it with --node USER@HOST", m.Id, target))
		default:
			r.Print("warning: node %s does not respond either: replace it next, or run cluster up when it is back", m.Id)
		}
	}
	if len(r.nodes) == 0 {
		return fmt.Errorf("%s is the cluster's only node: repair it with asctl cluster up", r.old.id)
	}
	return nil
}

// guessLogin combines the user of the new machine with the name and the SSH port that are known of a node.
func (r *replacement) guessLogin(m *pb.ClusterStatus_Node) string {
	login := strings.TrimPrefix(r.given.New, "ssh://")
	user := login[:strings.LastIndex(login, "@")+1]
	name := cmp.Or(r.savedNames[m.Id], memberAddress(m))
	record := first(r.allHosts, func(h *pb.Host) bool { return h.Address == memberAddress(m) })
	_, port, _ := net.SplitHostPort(record.GetSsh().GetAddress()) // without a record, ssh chooses
	if port == "" || port == "22" {
		return user + name
	}
	return user + net.JoinHostPort(name, port)
}

func (r *replacement) logInToOther(ctx context.Context, target string) error {
	m, err := r.login.open(ctx, target)
	if err != nil {
		return err
	}
	r.Print("%s: %s", m.label, checkHost)
	n := &node{machine: m}
	if err := r.checkIsOther(ctx, n); err != nil {
		m.shell.close()
		return failedAt(m.label, checkHost, err)
	}
	r.nodes = append(r.nodes, n)
	return nil
}

func (r *replacement) checkIsOther(ctx context.Context, n *node) error {
	if err := n.inspectInstallation(ctx, r.Terminal, r.authorities.known()); err != nil {
		return err
	}
	m := member(r.cluster, n.id)
	stays := m != r.old.member && m != r.newMember()
	if !stays || !n.hasAddress(memberAddress(m)) {
		return fmt.Errorf("it is none of the other nodes of cluster %s", r.Name)
	}
	return nil
}

// useClusterBuild chooses the asserver that the other nodes have, unless one is given. The one on this computer may be of
// another release, and an outage is no time for an unplanned upgrade. It is used only for a further architecture.
func (r *replacement) useClusterBuild(ctx context.Context) error {
	if r.Asserver != "" {
		return nil
	}
	r.keepsBuild = true
	for _, n := range r.nodes {
		architecture := n.facts["architecture"]
		source := first(r.nodes, func(other *node) bool { return other.facts["architecture"] == architecture })
		if n.facts["binary"] != source.facts["binary"] {
			return fmt.Errorf("%s and %s have different builds of asserver: choose the one for all nodes with --asserver",
				source.label, n.label)
		}
		if n != source {
			continue
		}
		r.Print("%s: %s", n.label, copyBinary)
		copied, err := n.download(ctx)
		if err != nil {
			return failedAt(n.label, copyBinary, err)
		}
		r.binaries.found[architecture] = copied
	}
	return nil
}

func (n *node) download(ctx context.Context) (binary, error) {
	found, err := n.shell.run(ctx, script{name: "download"})
	if err != nil {
		return binary{}, err
	}
	packed, err := gzip.NewReader(strings.NewReader(found["asserver"]))
	if err != nil {
		return binary{}, err
	}
	content, err := io.ReadAll(packed)
	return newBinary("the asserver of "+n.label, content), err
}

// forgetOld takes the old machine out of what the cluster has said, unless the new one has its address. In that case "up"
// rebuilds the node and the host under their names.
func (r *replacement) forgetOld() {
	if r.removesMember() && r.status != nil {
		r.status = proto.CloneOf(r.status)
		r.status.Nodes = slices.DeleteFunc(r.status.Nodes, func(m *pb.ClusterStatus_Node) bool { return m.Id == r.old.id })
	}
	r.hosts = slices.DeleteFunc(r.hosts, func(h *pb.Host) bool {
		return h.Name == r.old.host.GetName() && !r.new.hasAddress(h.Address)
	})
}

// avoidOldID gives another id to a new machine that has only the name of the old one. If the old one starts again, the
// cluster can then tell it that it was removed. Otherwise it would serve outdated targets, and take the virtual address.
func (r *replacement) avoidOldID(successor *node) {
	hasOldAddress := r.newMember() != nil || r.new.hasAddress(r.old.host.GetAddress())
	if successor.id != "" || hasOldAddress || successor.ownID() != r.old.id {
		return
	}
	for number := 2; successor.id == ""; number++ { // ends at the first id that is free
		id := fmt.Sprintf("%.58s-%d", r.old.id, number)
		isHost := slices.ContainsFunc(r.allHosts, func(h *pb.Host) bool { return hostID(h) == id })
		if !isHost && member(r.cluster, id) == nil {
			successor.id = id
		}
	}
}

// restartQuestion returns the question about the other nodes, if the run does more to them than write files.
func restartQuestion(others []*node) string {
	var upgraded, restarted []string
	for _, n := range others {
		switch {
		case n.needs.binary:
			upgraded = append(upgraded, n.id)
		case n.needs.restart:
			restarted = append(restarted, n.id)
		}
	}
	switch {
	case upgraded != nil:
		return fmt.Sprintf("--asserver is another build than that of %s. Upgrade and restart them afterwards, one at a time?",
			strings.Join(upgraded, " and "))
	case restarted != nil:
		return fmt.Sprintf("The settings of %s differ from what this asctl and the cluster's directory give. "+
			"Restart them afterwards, one at a time?", strings.Join(restarted, " and "))
	}
	return ""
}

// exchange takes the steps of "up" in another order. Restarts wait until the new node votes, since each would take the
// majority before. The context comes last: see predecessor.saved.
func (r *replacement) exchange(ctx context.Context, successor *node, changes plan) error {
	var joining, restarts, saving plan
	for _, stage := range changes {
		switch what := stage[0].action; {
		case what == restartNode, what == awaitMigration:
			restarts = append(restarts, stage)
		case what == saveContext:
			saving = append(saving, stage)
		default:
			joining = append(joining, stage)
		}
	}
	if err := r.fence(ctx); err != nil {
		return err
	}
	if r.removesMember() {
		err := r.take(r.old.id, removeNode, func() error { return r.dropNode(ctx, r.old.id, r.old.id) })
		if err != nil {
			return err
		}
	}
	if err := r.execute(ctx, slices.Concat(joining, restarts)); err != nil {
		return err
	}
	if err := r.removeOldHost(ctx, successor.host); err != nil {
		return err
	}
	return r.execute(ctx, saving)
}

// summarizeReplacement says what is left to the person.
func (r *replacement) summarizeReplacement(successor *node) {
	successor.warnAboutEngine(r.Terminal)
	r.warnOfUFW()
	for _, warning := range r.virtualIPWarnings() {
		r.Print("warning: %s", warning)
	}
	if successor.id == r.old.id { // so it has the old address, too
		r.Print("\nNode      %s runs at %s again. If its public address is new, update DNS", successor.id, successor.address)
		return
	}
	r.Print("\nNode      %s at %s has the place of %s", successor.id, successor.address, r.old.id)
	switch virtual := r.Door.virtualIP(); {
	case len(r.Door.proxies()) > 0:
		r.Print("Balancer  among the targets of your balancer, put %s in the place of the old machine", successor.address)
	case virtual.IsValid():
		r.Print("DNS       records that name the virtual address %s stay as they are", virtual)
	default:
		r.Print("DNS       for each host name of your applications, replace the old machine's record by %s",
			successor.dnsRecord())
	}
	r.Print("Old host  if it ever starts again, clean it: asctl cluster down USER@HOST%s", r.nameFlag())
}

func (r *replacement) nameFlag() string {
	if r.Name == "main" {
		return ""
	}
	return " --name " + r.Name
}
