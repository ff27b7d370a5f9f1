package cluster_test

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/internal/trust/pki"
)

// certified is a cluster whose nodes start with the newest certificates that were issued for them.
type certified struct {
	*clustertest.Cluster
	t         *testing.T
	dir       string
	authority *pki.Authority
	newest    map[string]*pki.Certificates
}

func startCertified(t *testing.T, nodes int) *certified {
	c := &certified{t: t, dir: t.TempDir(), newest: map[string]*pki.Certificates{}}
	_, err := pki.Init(c.dir, "test", time.Now())
	c.must(err)
	c.authority, err = pki.Open(c.dir)
	c.must(err)
	c.Cluster = clustertest.New(t, clustertest.Options{Nodes: nodes, Configure: func(cfg *cluster.Config) {
		if c.newest[cfg.NodeID] == nil {
			c.issue(cfg.NodeID)
		}
		cfg.Certificates = c.newest[cfg.NodeID]
	}})
	c.Write(put("x", "1"))
	time.Sleep(3 * time.Second) // the leader records the directories
	return c
}

func (c *certified) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *certified) issue(id string) *pki.Certificates {
	dir, err := os.MkdirTemp(c.dir, id)
	c.must(err)
	file, err := c.authority.Into(dir).IssueNode(id, nil, time.Now())
	c.must(err)
	key := filepath.Join(dir, id+"-key.pem")
	files := pki.Files{Certificate: file, Key: key, Authority: filepath.Join(c.dir, "ca.pem")}
	c.newest[id], err = pki.Load(files, pki.Node{ID: id, Cluster: "test"})
	c.must(err)
	return c.newest[id]
}

// dial connects to a node as another one, with its data directory and the certificate.
func (c *certified) dial(to, as *clustertest.Member, with *pki.Certificates, kind peer.Kind) (net.Conn, error) {
	own := as.Pong().Identity
	channel, err := peer.NewChannel(peer.ChannelConfig{
		Secrets: clustertest.Secrets, Certificates: with, Identity: func() peer.Identity { return own },
		Accept: func(peer.Kind, peer.Identity) error { return nil },
	})
	c.must(err)
	raw, err := c.Network.Host("elsewhere").Dial(context.Background(), to.Address)
	c.must(err)
	return channel.Dial(context.Background(), raw, kind, to.ID)
}

func (c *certified) wantRefused(to, as *clustertest.Member, with *pki.Certificates, kind peer.Kind, why string) {
	c.t.Helper()
	if _, err := c.dial(to, as, with, kind); err == nil || !strings.Contains(err.Error(), why) {
		c.t.Errorf("%s at %s, kind %c: %v, want %q", as.ID, to.ID, kind, err, why)
	}
}

func TestARemovedNodeIsRefusedUntilItIsAddedAgain(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startCertified(t, 3)
		gone, other := c.Followers()[0], c.Followers()[1]
		open, err := c.dial(other, gone, c.newest[gone.ID], peer.KindRaft)
		c.must(err)
		defer open.Close()
		change(t, c.Cluster, remove(gone))
		ended(t, c.Cluster, gone)
		time.Sleep(time.Second)
		_, err = open.Write([]byte{0}) // the start of an AppendEntries, whose rest Raft would wait for
		c.must(err)
		c.must(open.SetReadDeadline(time.Now().Add(time.Second)))
		if _, err := open.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
			t.Errorf("the open connection: %v", err)
		}
		for _, to := range []*clustertest.Member{c.Leader(), other} {
			c.wantRefused(to, gone, c.newest[gone.ID], peer.KindRaft, "was removed")
			c.wantRefused(to, gone, c.newest[gone.ID], peer.KindFiles, "was removed")
		}
		change(t, c.Cluster, add(gone))
		c.Start(gone)
		voters(c.Cluster, 3)
		c.EnsureSame()
	})
}

func TestAReplacementEndsEarlierCertificatesAndARenewalDoesNot(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startCertified(t, 3)
		m := c.Followers()[0]
		first := c.newest[m.ID]
		renewed := c.issue(m.ID)
		for _, certificate := range []*pki.Certificates{renewed, first} {
			c.newest[m.ID] = certificate
			c.Restart(m)
			c.Write(put("x", certificate.End().String()))
			c.EnsureSame()
		}
		c.Shutdown(m)
		c.Wipe(m) // with the same files
		c.Start(m)
		c.Eventually("it is admitted", func() bool { return c.Leader().View().Node(m.ID).Admitted > 0 })
		voters(c.Cluster, 3)

		c.Shutdown(m)
		c.Wipe(m)
		c.issue(m.ID)
		c.Start(m)
		time.Sleep(5 * time.Second)
		voters(c.Cluster, 3)
		c.EnsureSame()
		for _, kind := range []peer.Kind{peer.KindRaft, peer.KindPeer, peer.KindFiles} {
			c.wantRefused(c.Leader(), m, first, kind, "replaced machine")
			c.wantRefused(c.Leader(), m, renewed, kind, "replaced machine")
		}
	})
}

// Its state says that the node was removed, and that node leads by now.
func TestANodeThatHasMissedAReturnDoesNotLockTheClusterOut(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startCertified(t, 4)
		leader, back, stale, fourth := c.Leader(), c.Followers()[0], c.Followers()[1], c.Followers()[2]
		change(t, c.Cluster, remove(back))
		ended(t, c.Cluster, back)
		time.Sleep(2 * time.Second)
		c.Shutdown(stale)
		change(t, c.Cluster, add(back))
		c.Start(back)
		c.Eventually("it votes", func() bool {
			for _, other := range leader.OtherMembers() {
				if other.ID == back.ID {
					return other.Votes
				}
			}
			return false
		})
		c.must(leader.TransferLeadership(context.Background(), back.ID))
		c.Start(stale)
		c.Write(put("x", "2"))
		c.Eventually("it catches up", func() bool { return version(stale.View(), "x") == "2" })
		c.Kill(fourth)
		c.Write(put("x", "3"))
	})
}

func TestANewNodeJoinsWithItsCertificateAndLeads(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startCertified(t, 3)
		m := c.Join(nil)
		time.Sleep(3 * time.Second)
		c.wantRefused(c.Leader(), m, c.newest[m.ID], peer.KindRaft, "not a member")
		change(t, c.Cluster, add(m))
		voters(c.Cluster, 4)
		c.must(c.Leader().TransferLeadership(context.Background(), m.ID))
		wiped := c.Members[1] // it replays a log that starts without its leader
		c.Shutdown(wiped)
		c.Wipe(wiped)
		c.Start(wiped)
		time.Sleep(5 * time.Second)
		voters(c.Cluster, 4)
		c.EnsureSame()
	})
}
