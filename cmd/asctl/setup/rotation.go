package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A rotation replaces the cluster's authority so that any two nodes accept each other at every moment: all trust the new
// authority before one presents its certificate, and all present one before a node stops trusting the old authority.

const (
	addAuthority      action = "create the new authority"
	awaitTrust        action = "wait until the node accepts the new authority"
	switchCertificate action = "install the node's certificate"
	awaitCertificate  action = "wait until the node presents its new certificate"
	retireAuthority   action = "remove the old authority from ca.pem"
	deleteOldKey      action = "delete the old authority's key"
)

// rotationNeeds is what a run has to do for a rotation.
type rotationNeeds struct {
	// The first step adds the new authority to the directory, unless an earlier run has, and waits for the nodes' trust.
	add, trust bool
	// The second retires the old one, unless an earlier run has, and finishes once all nodes have restarted.
	retire, finish bool
}

// chooseAuthorities applies the flags of the two steps to what the directory has. It writes nothing.
func (u *up) chooseAuthorities() error {
	if !u.AddAuthority && !u.RemoveOldAuthority {
		return nil
	}
	if u.needsAuthority {
		return fmt.Errorf("%s does not exist, so there is no authority to replace: give the cluster's --name, "+
			"or put its directory back", u.dir.path(authorityFile))
	}
	present, err := pki.Open(string(u.dir))
	if err != nil {
		return err
	}
	a := &u.authorities
	switch {
	case u.RemoveOldAuthority && !a.rotates():
		return fmt.Errorf("%s has no old authority to remove, so any earlier replacement is finished: "+
			"to replace the present authority, run this with --add-authority first", u.dir)
	case u.RemoveOldAuthority:
		u.rotation = rotationNeeds{retire: a.wantsBoth(), finish: true}
		a.wanted = a.saved.Without(a.old.Certificate())
	case a.wantsBoth():
		u.rotation = rotationNeeds{trust: true}
	case a.rotates():
		return errors.New("the last replacement of the authority is not finished: run this with --remove-old-authority first")
	default:
		u.rotation = rotationNeeds{add: true, trust: true}
		return a.add(present)
	}
	return nil
}

func (a *authorities) add(present *pki.Authority) (err error) {
	a.old = present
	a.new, err = pki.New(present.Cluster(), time.Now())
	if err != nil {
		return err
	}
	a.wanted = append(pki.Bundle{a.new.Certificate()}, a.saved...)
	return nil
}

// checkRetirement refuses a second step that would cut a node off, or leave one that trusts the old authority.
func (u *up) checkRetirement() error {
	if !u.rotation.finish {
		return nil
	}
	if missing := u.membersOffLine(u.status); len(missing) > 0 {
		return fmt.Errorf("--remove-old-authority needs all nodes: add %s to the command line. "+
			"If a host is gone, replace it first with asctl cluster replace-host", strings.Join(missing, " and "))
	}
	if !u.rotation.retire { // an interrupted restart may have left a node down
		return nil
	}
	return u.check(checkHost, func(n *node) error {
		switch {
		case !n.trusted().Has(u.authorities.new.Certificate()):
			return errors.New("it does not trust the new authority yet: run this with --add-authority first")
		case !n.ready() || !isHealthy(member(u.status, n.id)):
			return errors.New("--remove-old-authority needs it as a healthy node: run this without the flag first")
		}
		return nil
	})
}

// membersOffLine returns the ids of the nodes that the command line lacks. Without a status, the directory names them.
func (u *up) membersOffLine(status *pb.ClusterStatus) []string {
	var ids []string
	for _, m := range status.GetNodes() {
		ids = append(ids, m.Id)
	}
	if ids == nil {
		ids = slices.Sorted(maps.Keys(u.savedNames))
	}
	return slices.DeleteFunc(ids, u.isOnLine)
}

// planRetirement adds the steps that precede the first node's ca.pem without the old authority.
func (p *plan) planRetirement(nodes []*node) {
	p.together(switchCertificate, nodes, func(n needs) bool { return n.certificate })
	p.together(awaitCertificate, nodes, func(needs) bool { return true })
	p.once(retireAuthority, true)
}

// doAuthorityStep takes a step of a rotation. Of two files, ca.pem is written last: the other has no effect without it.
func (u *up) doAuthorityStep(ctx context.Context, s step) error {
	a := u.authorities
	switch s.action {
	case addAuthority:
		keys, err := pki.EncodeKeys(a.new, a.old)
		if err != nil {
			return err
		}
		return u.dir.writePair(pair{certificate: a.wanted.PEM(), key: keys}, authorityFile, authorityKeyFile)
	case awaitTrust:
		return u.awaitHandshake(ctx, s.node, slices.Concat(a.saved, a.wanted))
	case switchCertificate:
		return s.node.run(ctx, u.Terminal, script{name: "switch-certificate"})
	case awaitCertificate:
		return u.awaitHandshake(ctx, s.node, a.wanted)
	case retireAuthority:
		old := a.old.Certificate()
		if err := u.dir.write(retiredFile, append(a.retired.Without(old), old).PEM()); err != nil {
			return err
		}
		return u.dir.write(authorityFile, a.wanted.PEM())
	case deleteOldKey:
		key, err := pki.EncodeKeys(a.new)
		if err != nil {
			return err
		}
		return u.dir.write(authorityKeyFile, key)
	default:
		panic("no step: " + s.action)
	}
}

// awaitHandshake waits until a node serves a new connection of a client that has a certificate of the new authority, and
// trusts the bundle. The node's files do not show that: it reads them some seconds later, and may reject them.
func (u *up) awaitHandshake(ctx context.Context, n *node, trusted pki.Bundle) error {
	admin, err := u.dir.issueAdmin(u.authorities.new)
	if err != nil {
		return err
	}
	files := client.TLSFiles{Authority: string(trusted.PEM()), Certificate: string(admin.certificate), Key: string(admin.key)}
	return u.await(ctx, n.label, func() error {
		conn, err := u.connect(files, []string{net.JoinHostPort(n.name(), grpcPort)})
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = pb.NewClusterServiceClient(conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
		return err
	})
}
