package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/cluster/backup/archive"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	saveSnapshot     action = "save a snapshot"
	drainHost        action = "move its instances to other hosts"
	stopNode         action = "stop the node"
	removeContainers action = "remove AS's containers and its own volumes"
	restoreDocker    action = "undo AS's changes to daemon.json"
	uninstall        action = "remove AS's units, users, keys and files"
	deleteContext    action = "delete the context"
)

// downFile has the identity of a cluster whose nodes were all stopped, since none of them can tell it any more.
const downFile = "down.yaml"

// identity is what marks a container and a host as the cluster's.
type identity struct {
	ClusterID string `yaml:"cluster-id"`
	SSHKey    string `yaml:"ssh-key"`
}

// down is one run of "cluster down".
type down struct {
	*up
	identity
	leavers []*leaver
	// ends reports that the cluster does not continue: all its nodes are named, or it has ended before.
	ends bool
}

// leaver is a host on the command line.
type leaver struct {
	*node
	// member and record are what the cluster has of it, if anything.
	member *pb.ClusterStatus_Node
	record *pb.Host
	engine engineContent
}

// Down removes AS from the hosts in Targets.
func Down(ctx context.Context, o Options) error {
	return (&down{up: &up{Options: o, login: loginBySSH, connect: connectByTLS}}).remove(ctx)
}

func (d *down) remove(ctx context.Context) error {
	if err := d.openDirectory(); err != nil {
		return err
	}
	for _, target := range d.Targets { // in turn, since ssh may ask questions
		m, err := d.login.open(ctx, target)
		if err != nil {
			return err
		}
		defer m.shell.close()
		d.Print("%s: %s", m.label, checkHost)
		d.leavers = append(d.leavers, &leaver{node: &node{machine: m}})
	}
	defer d.disconnect()
	if err := d.observeLeavers(ctx); err != nil {
		return err
	}
	if question := d.question(); question != "" {
		if err := d.Confirm(ctx, question); err != nil {
			return err
		}
	}
	leave := d.leaveCluster
	if d.ends {
		leave = d.stopCluster
	}
	for _, phase := range []func(context.Context) error{leave, d.clean, d.updateContext} {
		if err := phase(ctx); err != nil {
			return errors.Join(err, errRunAgain)
		}
	}
	d.summarizeRemoval()
	return nil
}

func (d *down) question() string {
	var labels []string
	for _, l := range d.leavers {
		labels = append(labels, l.label)
	}
	hosts := strings.Join(labels, ", ")
	switch {
	case labels == nil:
		return ""
	case d.lacksSnapshot():
		return fmt.Sprintf("Cluster %s does not run, so no snapshot is saved. Only the backups in /var/lib/as/backup stay. "+
			"Remove AS with its containers, its state and its audit log from %s?", d.Name, hosts)
	case d.ends:
		return fmt.Sprintf("This ends cluster %s and stops its applications. Your volumes and a snapshot stay. "+
			"Remove AS with its backups and its audit log from %s?", d.Name, hosts)
	case slices.ContainsFunc(d.leavers, func(l *leaver) bool { return l.installed }):
		return fmt.Sprintf("A node that leaves no longer serves visitors, so take it out of DNS or your "+
			"balancer first. Move the instances away, and remove AS with its backups and its audit log from %s?", hosts)
	}
	return fmt.Sprintf("Move the instances away, and remove AS from %s?", hosts)
}

// lacksSnapshot reports that neither this run nor an earlier one saves the state. The nodes' backups may be its last copies.
func (d *down) lacksSnapshot() bool { return d.ClusterID == "" }

func (l *leaver) isMember() bool { return l.member != nil }

// together takes a step concurrently on the hosts that need it.
func (d *down) together(what action, needed func(*leaver) bool, do func(*leaver) error) error {
	var stage []*leaver
	for _, l := range d.leavers {
		if needed(l) {
			d.Print("%s: %s", l.label, what)
			stage = append(stage, l)
		}
	}
	if d.DryRun {
		return nil
	}
	return each(stage, func(l *leaver) error { return failedAt(l.label, what, do(l)) })
}

// leaveCluster takes the hosts out of a cluster that continues.
func (d *down) leaveCluster(ctx context.Context) error {
	hasRecord := func(l *leaver) bool { return l.record != nil }
	err := d.together(drainHost, hasRecord, func(l *leaver) error {
		if err := d.startHostRemoval(ctx, l.record); err != nil {
			return err
		}
		return d.awaitHostRemoval(ctx, l.label, l.record)
	})
	if err != nil {
		return err
	}
	// A node that is stopped hands over and finishes its requests. One that learns of its removal just exits.
	for _, l := range d.leavers {
		if l.installed {
			if err := d.take(l.label, stopNode, func() error { return d.stopWhenDispensable(ctx, l) }); err != nil {
				return err
			}
		}
		if l.isMember() {
			if err := d.take(l.label, removeNode, func() error { return d.dropNode(ctx, l.label, l.member.Id) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// stopWhenDispensable waits until the node could be removed. The others may still be fetching the layers of images from it.
func (d *down) stopWhenDispensable(ctx context.Context, l *leaver) error {
	if !l.isMember() {
		return d.stop(ctx, l)
	}
	dryRun := &pb.RemoveNodeRequest{NodeId: l.member.Id, ValidateOnly: true}
	wasNeeded := false
	err := d.await(ctx, l.label, func() error {
		cluster, err := pb.NewClusterServiceClient(d.conn).RemoveNode(ctx, dryRun)
		switch {
		case isNotFound(err):
			return nil
		case status.Code(err) == codes.FailedPrecondition:
			wasNeeded = isHealthy(l.member)
		case err == nil && wasNeeded && !isHealthy(member(cluster, l.member.Id)): // the leader lets any silent node go
			return errors.New("the cluster needed this node, and no longer finds it healthy; to remove it anyway, repeat this command")
		}
		return err
	})
	if err != nil {
		return err
	}
	return d.stop(ctx, l)
}

func (d *down) stop(ctx context.Context, l *leaver) error {
	return l.run(ctx, d.Terminal, script{name: "stop"})
}

// stopCluster stops all nodes before any host is cleaned. So a later run finds either a node that still has the state, or
// downFile and no node that would start again.
func (d *down) stopCluster(ctx context.Context) error {
	if d.status != nil {
		name := "down-" + time.Now().UTC().Format("20060102T150405Z") + ".snapshot"
		if err := d.take("cluster "+d.Name, saveSnapshot, func() error { return d.saveState(ctx, name) }); err != nil {
			return err
		}
	}
	isNode := func(l *leaver) bool { return l.installed }
	return d.together(stopNode, isNode, func(l *leaver) error { return d.stop(ctx, l) })
}

func (d *down) saveState(ctx context.Context, name string) error {
	if err := d.checkNothingIsRented(ctx); err != nil { // again, since the question may have waited for long
		return err
	}
	snapshot, err := d.readSnapshot(ctx)
	if err != nil {
		return err
	}
	if _, err := archive.Check(bytes.NewReader(snapshot)); err != nil {
		return err
	}
	if err := d.dir.write(name, snapshot); err != nil {
		return err
	}
	d.Print("cluster %s: saved %s", d.Name, d.dir.path(name))
	d.savedNames = map[string]string{} // a later run compares them with its hosts, so none may be outdated
	for _, l := range d.leavers {
		if l.isMember() {
			d.savedNames[l.member.Id] = l.name()
		}
	}
	if err := d.dir.writeYAML(nodesFile, d.savedNames); err != nil {
		return err
	}
	return d.dir.writeYAML(downFile, d.identity)
}

func (d *down) readSnapshot(ctx context.Context) ([]byte, error) {
	request := &pb.SaveSnapshotRequest{Consistency: d.consistency()}
	stream, err := pb.NewClusterServiceClient(d.conn).SaveSnapshot(ctx, request)
	if err != nil {
		return nil, err
	}
	var snapshot []byte
	for { // ends with the stream
		part, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return snapshot, nil
		}
		if err != nil {
			return nil, err
		}
		snapshot = append(snapshot, part.Data...)
	}
}

// clean removes AS from hosts that the cluster no longer uses. What marks a host as the cluster's goes last.
func (d *down) clean(ctx context.Context) error {
	hasEngine := func(l *leaver) bool { return l.facts["engine"] == "running" }
	err := d.together(removeContainers, hasEngine, func(l *leaver) error {
		if err := d.inspectContainers(ctx, l); err != nil { // again, since the cluster has worked until now
			return err
		}
		return l.run(ctx, d.Terminal, l.engine.removal())
	})
	if err != nil {
		return err
	}
	hasOurSettings := func(l *leaver) bool { return l.facts["daemon-json-recorded"] != "" }
	err = d.together(restoreDocker, hasOurSettings, func(l *leaver) error { return l.restoreEngine(ctx, d.Terminal) })
	if err != nil {
		return err
	}
	return d.together(uninstall, func(*leaver) bool { return true }, func(l *leaver) error {
		variables := map[string]string{"node": flag(l.installed), "keep_backups": flag(d.lacksSnapshot())}
		return l.run(ctx, d.Terminal, script{name: "uninstall", variables: variables})
	})
}

// updateContext makes this computer forget the nodes that are gone. The keys and settings stay: a snapshot needs them.
func (d *down) updateContext(context.Context) error {
	if d.ends {
		endsNow := len(d.savedNames) > 0 || len(d.leavers) > 0
		isRemembered := len(d.savedNames) > 0 || d.Contexts.Contexts[d.Name] != nil
		if !endsNow || !isRemembered {
			return nil
		}
		return d.take("cluster "+d.Name, deleteContext, d.forgetCluster)
	}
	d.status.Nodes = d.staying()
	names := d.nodeNames()
	if maps.Equal(names, d.savedNames) || len(names) == 0 {
		return nil
	}
	return d.take("cluster "+d.Name, saveContext, d.saveContext)
}

func (d *down) forgetCluster() error {
	delete(d.Contexts.Contexts, d.Name)
	if d.Contexts.Current == d.Name {
		d.Contexts.Current = ""
	}
	if err := d.Contexts.Write(); err != nil {
		return err
	}
	return d.dir.remove(nodesFile)
}

// summarizeRemoval says what stays.
func (d *down) summarizeRemoval() {
	for _, l := range d.leavers {
		for _, thing := range l.engine.staying {
			d.Print("%s: %s", l.label, thing)
		}
	}
	switch {
	case d.DryRun || len(d.leavers) == 0:
	case d.ends:
		d.Print("\nDocker, its images and your volumes stay on the hosts. Take their addresses out of DNS.")
		d.Print("Keep %s as long as you may need a snapshot: it has the master-key.", d.dir)
		if password, _ := d.dir.read(passwordFile); password != nil {
			d.Print("The backups in the repository stay, too. Only %s opens them.", d.dir.path(passwordFile))
		}
	case slices.ContainsFunc(d.leavers, (*leaver).isMember):
		d.Print("\nRun \"asctl cluster up\" with the remaining nodes, so that their files no longer name those that have left.")
	}
}
