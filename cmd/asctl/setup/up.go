package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/contexts"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Options are the command line of "cluster up".
type Options struct {
	Terminal
	Name string
	// Targets are the destinations of ssh.
	Targets []string
	// ACME has the settings that are given. The others stay as the last run had them.
	ACME ACME
	// Door has the flags that are given, too.
	Door FrontDoor
	// Backups and Ports have the flags that are given, too.
	Backups Backups
	Ports   Ports
	// Asserver is the file to upload, or a directory that has it. Empty: the default.
	Asserver           string
	AllowPublicAddress bool
	// AddAuthority and RemoveOldAuthority are the two steps that replace the authority. At most one is set.
	AddAuthority, RemoveOldAuthority bool
	// Contexts gets the cluster's context. The cluster's directory is beside it.
	Contexts *contexts.File
}

// up is one run of "cluster up".
type up struct {
	Options
	situation

	// The ways out of this computer.
	login   loginFunc
	dial    func(ctx context.Context, address string) error
	connect func(client.TLSFiles, []string) (connection, error)
	conn    connection

	// amend, if set, corrects what the cluster has said before the hosts are compared with it. The caller then answers
	// for the number of nodes.
	amend func()

	// keepsBuild reports that the run installs the asserver that the nodes have, of whichever release.
	keepsBuild bool

	// What this computer had at the start.
	dir         directory
	binaries    *binaries
	authorities authorities
	savedNames  map[string]string
	// givenDoor has only the flags of this run. Door gets the remembered ones, too.
	givenDoor FrontDoor
	// hostLostAfter is empty for a cluster that leaves it to asserver.
	hostLostAfter string
	repository    repository
	ports         portsSetting
	// portsAreUndecided reports that the cluster is older than portsFile, and has never got one.
	portsAreUndecided bool

	// What the cluster said at the start. status is nil if no member has responded, and the others need a leader.
	status *pb.ClusterStatus
	hosts  []*pb.Host
	sshKey string
	// unjoined reports that nodes have responded, and none of them is in a cluster.
	unjoined bool

	// members are the addresses of the present and the new nodes, by id.
	members map[string]netip.Addr
	// peers are the addresses at which their keepalived reach each other, if there is a virtual address.
	peers map[string]netip.Addr
}

// Up creates, upgrades or repairs a cluster.
func Up(ctx context.Context, o Options) error {
	return (&up{Options: o, login: loginBySSH, dial: dialTCP, connect: connectByTLS}).run(ctx)
}

func (u *up) run(ctx context.Context) error {
	if err := u.readLocal(); err != nil {
		return err
	}
	for _, target := range u.Targets { // in turn, since ssh may ask questions
		m, err := u.login.open(ctx, target)
		if err != nil {
			return err
		}
		defer m.shell.close()
		u.Print("%s: %s", m.label, checkHost)
		u.nodes = append(u.nodes, &node{machine: m})
	}
	defer u.disconnect()
	if err := u.reconnect(); err != nil && !u.needsAdmin {
		return err
	}
	if err := u.observe(ctx); err != nil {
		return err
	}
	u.announceMigration()
	if err := u.confirmRetirement(ctx); err != nil {
		return err
	}
	if err := u.confirm(ctx); err != nil {
		return err
	}
	if err := u.offerPorts(ctx); err != nil {
		return err
	}
	preparation, changes := u.plan()
	if err := u.prepare(ctx, preparation); err != nil {
		return err
	}
	if err := u.execute(ctx, changes); err != nil {
		u.discard(ctx)
		return errors.Join(err, errRunAgain)
	}
	if len(preparation)+len(changes) == 0 {
		u.Print("nothing to change")
	}
	testErr := u.testRepository(ctx)
	if u.DryRun {
		return nil
	}
	u.summarize(ctx)
	return errors.Join(testErr, u.dir.remove(downFile)) // the cluster runs, whatever an earlier "down" has begun
}

// prepare takes the steps that change nothing that a host uses, and cleans up if one fails.
func (u *up) prepare(ctx context.Context, preparation plan) error {
	err := u.execute(ctx, preparation)
	if err != nil {
		u.discard(ctx)
	}
	return err
}

// readLocal reads the cluster's directory and the binary.
func (u *up) readLocal() error {
	if u.Contexts.Directory() == "" {
		return errors.New("the cluster has no directory: HOME is not set")
	}
	u.dir = directory(filepath.Join(u.Contexts.Directory(), "clusters", u.Name))
	var saved ACME
	_, err := u.dir.shared()
	if err = cmp.Or(err, u.readAuthorities(), u.dir.readYAML(acmeFile, &saved), u.dir.readYAML(nodesFile, &u.savedNames)); err != nil {
		return err
	}
	u.ACME = u.ACME.over(saved)
	u.exists = len(u.savedNames) > 0
	u.needsACME = u.ACME != saved
	if err := u.chooseAuthorities(); err != nil {
		return err
	}
	u.needsAdmin = u.needsAuthority || u.dir.adminIsDue(u.authorities.wanted)
	u.binaries, err = newBinaries(u.Asserver, u.Terminal)
	return cmp.Or(u.ACME.check(), u.readRecord(), u.readPorts(), u.readRepository(), u.checkContext(), err)
}

func (u *up) confirm(ctx context.Context) error {
	if slices.ContainsFunc(u.nodes, func(n *node) bool { return n.dropsKey }) {
		question := u.dir.path(masterKeyFile) + " lacks a key that the nodes have. Remove it there, and lose what it still seals?"
		if err := u.Confirm(ctx, question); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(u.nodes, func(n *node) bool { return n.dropsPassword }) {
		question := u.dir.path(passwordFile) + " differs from that of the nodes. Remove theirs, and lose what only it opens?"
		if err := u.Confirm(ctx, question); err != nil {
			return err
		}
	}
	for _, n := range u.nodes {
		var question string
		switch {
		case n.needs.membership:
			question = "%s is not in the cluster. Add it as node %s?"
		case n.needs.rebuild:
			question = "%s was installed anew. Rebuild node %s, and replace the instances that it has lost?"
		case n.host.Replace:
			question = "%s has another host key, SSH address or user than the nodes know. Trust it as host %s?"
		default:
			continue
		}
		if err := u.Confirm(ctx, fmt.Sprintf(question, n.label, n.id)); err != nil {
			return err
		}
	}
	return nil
}

// discard removes what the preparation has put on the hosts, also after Ctrl-C. The next run overwrites what it misses.
func (u *up) discard(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	_ = each(u.nodes, func(n *node) error { return n.run(ctx, u.Terminal, script{name: "discard"}) })
}
