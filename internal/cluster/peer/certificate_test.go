package peer

import (
	"crypto/tls"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/trust/pki"
)

// authority makes a certificate authority for a cluster.
func authority(t *testing.T, cluster string) (*pki.Authority, string) {
	t.Helper()
	dir := t.TempDir()
	file, err := pki.Init(dir, cluster, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	a, err := pki.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	return a, file
}

// certificates issues and loads those of a node.
func certificates(t *testing.T, a *pki.Authority, ca, id string) *pki.Certificates {
	t.Helper()
	file, err := a.IssueNode(id, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	files := pki.Files{Certificate: file, Key: strings.TrimSuffix(file, ".pem") + "-key.pem", Authority: ca}
	c, err := pki.Load(files, pki.Node{ID: id, Cluster: a.Cluster()})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestNodesProveThemselvesWithCertificates(t *testing.T) {
	main, ca := authority(t, "main")
	other, otherCA := authority(t, "main")
	us := certificates(t, main, ca, "n1")
	channel := func(id, secret string, c *pki.Certificates) *Channel {
		own := Identity{Cluster: "c1", Lineage: "l1", Node: id, Directory: "d-" + id}
		made, err := NewChannel(ChannelConfig{
			Secrets: secrets(t, strings.Fields(secret)...), Certificates: c, Identity: func() Identity { return own },
			Accept: func(_ Kind, other Identity) error { return own.Accepts(other) },
		})
		if err != nil {
			t.Fatal(err)
		}
		return made
	}
	// forged returns a channel that presents the certificate in the file, which none of our nodes would.
	forged := func(id, file string) *Channel {
		pair, err := tls.LoadX509KeyPair(file, strings.TrimSuffix(file, ".pem")+"-key.pem")
		if err != nil {
			t.Fatal(err)
		}
		c := channel(id, "", us)
		c.client.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
		c.server.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &pair, nil }
		return c
	}
	client, err := main.IssueClient("n6", []autoscaling.Grant{{Role: autoscaling.RoleAdmin, Namespace: "*"}}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	expired, err := main.IssueNode("n7", nil, time.Now().AddDate(-2, 0, 0))
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		them *Channel
		want string // empty: accepted
	}{
		"its own certificate":           {channel("n2", "", certificates(t, main, ca, "n2")), ""},
		"the certificate of a node":     {channel("n2", "", certificates(t, main, ca, "n3")), `presents the certificate of node "n3"`},
		"the certificate of a client":   {forged("n6", client), "incompatible key usage"},
		"an expired certificate":        {forged("n7", expired), "has expired"},
		"no certificate":                {channel("n2", "", nil), "n2"},
		"another authority":             {channel("n2", "", certificates(t, other, otherCA, "n2")), "is refused: x509: certificate signed by unknown authority"},
		"its own, and another's secret": {channel("n5", "the-secret-of-the-cluster", certificates(t, main, ca, "n5")), "cluster-secret must be the same"},
	} {
		t.Run(name, func(t *testing.T) {
			for way, pair := range map[string][2]*Channel{
				"we dial": {channel("n1", "", us), test.them}, "they dial": {test.them, channel("n1", "", us)},
			} {
				near, far := net.Pipe()
				dialled, accepted := shake(pair[0], pair[1], KindRaft, "", near, far)
				for end, err := range map[string]error{"dialling": dialled.err, "accepting": accepted.err} {
					if test.want == "" && err != nil || test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
						t.Errorf("%s, %s end: %v, want %q", way, end, err, test.want)
					}
				}
			}
		})
	}
}
