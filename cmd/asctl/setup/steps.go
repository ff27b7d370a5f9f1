package setup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/deploy"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// statusReady is what a node reports to systemd once it has caught up and serves its pools.
const statusReady = "ready"

func (u *up) execute(ctx context.Context, p plan) error {
	for _, stage := range p {
		for _, s := range stage {
			u.Print("%s: %s", u.place(s), s.action)
		}
		if u.DryRun {
			continue
		}
		if err := each(stage, func(s step) error { return failedAt(u.place(s), s.action, u.do(ctx, s)) }); err != nil {
			return err
		}
	}
	return nil
}

func (u *up) place(s step) string {
	if s.node == nil {
		return "cluster " + u.Name
	}
	return s.node.label
}

func (u *up) do(ctx context.Context, s step) (err error) {
	switch n := s.node; s.action {
	case createAuthority:
		return u.dir.createAuthority(u.Name)
	case issueAdmin:
		return cmp.Or(u.renewAdmin(), u.reconnect())
	case saveACME:
		return u.dir.writeYAML(acmeFile, u.ACME)
	case saveDoor:
		return u.dir.writeYAML(clusterFile, record{u.hostLostAfter, u.Door})
	case savePorts:
		return u.dir.writeYAML(portsFile, u.ports)
	case installNftables:
		return n.installNftables(ctx, u.Terminal)
	case createPassword:
		return u.createPassword()
	case saveBackups:
		return u.saveRepository()
	case issueNode:
		return u.renewNode(n)
	case addAuthority, awaitTrust, switchCertificate, awaitCertificate, retireAuthority, deleteOldKey:
		return u.doAuthorityStep(ctx, s)
	case upload:
		return u.upload(ctx, n)
	case validate:
		return u.validate(ctx, n)
	case downloadDocker, installDocker, startDocker, enableLiveRestore:
		return n.takeEngineStep(ctx, u.Terminal, s.action)
	case writeConfig:
		return u.install(ctx, n, n.needs.start)
	case startNode:
		return u.start(ctx, n)
	case awaitLeader:
		err = u.awaitCluster(ctx, u.place(s), func(*pb.ClusterStatus) error { return nil })
		u.exists = true
	case saveContext:
		return u.saveContext()
	case endBootstrap:
		if err := u.validate(ctx, n); err != nil {
			return err
		}
		return u.install(ctx, n, false)
	case restartNode:
		return u.restart(ctx, n)
	case awaitMigration:
		return u.awaitCluster(ctx, u.place(s), checkMigrated)
	case addNode:
		request := &pb.AddNodeRequest{NodeId: n.id, RaftAddress: endpoint(n.address, raftPort)}
		_, err = pb.NewClusterServiceClient(u.conn).AddNode(ctx, request)
	case awaitNode:
		return u.awaitNode(ctx, n)
	case addHost:
		_, err = n.join(ctx, u.Terminal, pb.NewHostServiceClient(u.conn), n.host)
	default:
		return u.doAddressStep(ctx, s)
	}
	return err
}

// doAddressStep takes a step for the private or the virtual address.
func (u *up) doAddressStep(ctx context.Context, s step) error {
	switch n := s.node; s.action {
	case addPrivateAddress:
		unit := map[string]string{"unit": n.privateAddressUnit()}
		return n.run(ctx, u.Terminal, script{name: "add-private-address", variables: unit})
	case downloadKeepalived, installKeepalived:
		download := map[string]string{"download": flag(s.action == downloadKeepalived)}
		return n.run(ctx, u.Terminal, script{name: "install-keepalived", variables: download})
	case stopKeepalived:
		return n.run(ctx, u.Terminal, script{name: "stop-keepalived"})
	case reloadKeepalived, startKeepalived:
		return u.startKeepalived(ctx, n)
	case awaitHolder:
		return u.awaitHolder(ctx, u.place(s))
	default:
		panic("no step: " + s.action)
	}
}

func (u *up) renewAdmin() error {
	issuer, err := u.issuer()
	if err != nil {
		return err
	}
	issued, err := u.dir.issueAdmin(issuer)
	if err != nil {
		return err
	}
	return u.dir.writePair(issued, adminFile, adminKeyFile)
}

func (u *up) renewNode(n *node) error {
	issuer, err := u.issuer()
	if err != nil {
		return err
	}
	if u.allCheckCertificates() {
		issuer = issuer.Lasting()
	}
	n.issued, err = u.dir.issueNode(issuer, n.id, u.namesOf(n))
	return err
}

func (u *up) upload(ctx context.Context, n *node) error {
	if err := n.run(ctx, u.Terminal, script{name: "upload", input: bytes.NewReader(n.binary.compressed())}); err != nil {
		return err
	}
	if n.facts.has("failure") {
		return fmt.Errorf("%s does not run there (%s): %s", n.binary.path, lastLines(n.facts["failure"], 1), howToBuild(n.facts["architecture"]))
	}
	if err := u.checkLevel(n.binary, n.facts["level"]); err != nil {
		return err
	}
	n.uploaded = true
	return nil
}

// flag returns a condition as a variable of a script.
func flag(set bool) string {
	if set {
		return "yes"
	}
	return ""
}

// mergedPosition matches the places in asserver's errors. They are in the merged file, and would mislead.
var mergedPosition = regexp.MustCompile(`/etc/as\.new/asserver\.yaml: |line \d+: `)

// validate stages the node's files, and has the binary that will read them check them.
func (u *up) validate(ctx context.Context, n *node) error {
	config, err := u.configure(n)
	if err != nil {
		return err
	}
	n.config = config
	if n.needs.certificate {
		config.files["node.pem"], config.files["node-key.pem"] = n.issued.certificate, n.issued.key
	}
	var lines bytes.Buffer
	for name, content := range config.files {
		fmt.Fprintln(&lines, name, base64.StdEncoding.EncodeToString(content))
	}
	err = n.run(ctx, u.Terminal, script{name: "stage", variables: map[string]string{"uploaded": flag(n.uploaded)}, input: &lines})
	if n.facts.has("failure") {
		return fmt.Errorf("correct the flags or %s\n%s", u.dir.path(settingsFile), mergedPosition.ReplaceAllString(n.facts["failure"], ""))
	}
	return err
}

func (u *up) install(ctx context.Context, n *node, restarts bool) error {
	variables := map[string]string{
		"unit": deploy.Unit, "postinstall": deploy.PostInstall, "uploaded": flag(n.uploaded), "restarts": flag(restarts),
	}
	n.uploaded = false
	return n.run(ctx, u.Terminal, script{name: "install", variables: variables})
}

func (u *up) start(ctx context.Context, n *node) error {
	return n.run(ctx, u.Terminal, script{name: "start", variables: map[string]string{"fingerprint": n.config.fingerprint}})
}

// restart installs what is staged and restarts the node, once the cluster can do without it.
func (u *up) restart(ctx context.Context, n *node) error {
	if err := u.awaitBalancer(ctx, n); err != nil {
		return err
	}
	if err := u.awaitCluster(ctx, n.label, func(status *pb.ClusterStatus) error { return checkDispensable(status, n.id) }); err != nil {
		return err
	}
	if err := u.install(ctx, n, true); err != nil {
		return err
	}
	if err := u.start(ctx, n); err != nil {
		return err
	}
	return u.awaitNode(ctx, n)
}

// checkDispensable returns an error if the cluster would have no majority without the node.
func checkDispensable(status *pb.ClusterStatus, id string) error {
	var unwell []string
	for _, m := range status.Nodes {
		if m.Health != pb.ClusterStatus_Node_HEALTHY || !m.Voter {
			unwell = append(unwell, m.Id)
		}
	}
	if status.MayLose > 0 || len(status.Nodes) < leastVoters || slices.Contains(unwell, id) {
		return nil
	}
	return fmt.Errorf("the cluster needs this node until %s is a healthy voter; see asctl cluster status", strings.Join(unwell, " or "))
}

func (u *up) awaitNode(ctx context.Context, n *node) error {
	return u.await(ctx, n.label, func() error {
		found, err := n.shell.run(ctx, script{name: "status"})
		if found["status"] != statusReady {
			return cmp.Or(err, errors.New(cmp.Or(found["status"], `it does not run: see "journalctl -u asserver" there`)))
		}
		status, err := u.statusWithLeader(ctx)
		joins := n.needs.membership || n.needs.rebuild
		switch m := member(status, n.id); {
		case err != nil:
			return err
		case m.GetHealth() != pb.ClusterStatus_Node_HEALTHY:
			return errors.New("the cluster does not find it healthy; see asctl cluster status")
		case joins && !m.Voter:
			return errors.New("it does not vote yet")
		}
		n.servesSince = time.Now()
		return nil
	})
}
