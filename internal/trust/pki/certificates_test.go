package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/bubble"
)

// filesOf issues a node's certificate and returns its files.
func filesOf(t *testing.T, a *Authority, id string, now time.Time) Files {
	t.Helper()
	file, err := a.IssueNode(id, nil, now)
	if err != nil {
		t.Fatal(err)
	}
	ca, _ := pairFiles(a.dir, authorityName)
	return Files{Certificate: file, Key: strings.TrimSuffix(file, ".pem") + "-key.pem", Authority: ca}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	text, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestACertificateThatIsNotValidYetIsUsedLater(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a, _ := authority(t, time.Now())
		files := filesOf(t, a, "n1", time.Now())
		c, err := Load(files, Node{"n1", "main"})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(os.Remove(files.Certificate), os.Remove(files.Key)); err != nil {
			t.Fatal(err)
		}
		filesOf(t, a, "n1", time.Now().Add(3*time.Hour))
		for _, want := range []bool{true, false, true, false} { // refused, known, in use, known
			if changed, err := c.Reload(); changed != want {
				t.Errorf("changed %t, %v", changed, err)
			}
			time.Sleep(time.Hour + time.Minute)
		}
		if valid := c.Own().Leaf.NotBefore; time.Until(valid) < -4*time.Hour {
			t.Errorf("the certificate of %s is in use", valid)
		}
	})
}

func TestFilesThatCannotBeUsedLeaveTheOldCertificate(t *testing.T) {
	now := time.Now()
	a, _ := authority(t, now)
	files := filesOf(t, a, "n1", now)
	c, err := Load(files, Node{"n1", "main"})
	if err != nil {
		t.Fatal(err)
	}
	old := c.Own().Leaf
	reload := func(wantChanged bool, want string) {
		t.Helper()
		changed, err := c.Reload()
		if changed != wantChanged || (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("changed %t, %v; want %t, %q", changed, err, wantChanged, want)
		}
	}
	reload(false, "")
	other := filesOf(t, a, "n2", now)
	copyFile(t, other.Certificate, files.Certificate)
	reload(true, "private key does not match")
	reload(false, "")
	copyFile(t, other.Key, files.Key)
	reload(true, `presents the certificate of node "n2"`)
	if err := os.Remove(files.Key); err != nil {
		t.Fatal(err)
	}
	reload(true, "no such file")
	if !c.Own().Leaf.Equal(old) {
		t.Error("a file that cannot be used has replaced the certificate")
	}

	if err := os.Remove(files.Certificate); err != nil {
		t.Fatal(err)
	}
	filesOf(t, a, "n1", now)
	reload(true, "")
	if c.Own().Leaf.Equal(old) {
		t.Error("the new certificate is not in use")
	}
}

func TestAClientAcceptsTheNodeThatItWantsOrAnyOfTheCluster(t *testing.T) {
	now := time.Now()
	a, _ := authority(t, now)
	c, err := Load(filesOf(t, a, "n1", now), Node{"n1", "main"})
	if err != nil {
		t.Fatal(err)
	}
	client, err := a.IssueClient("alice", []autoscaling.Grant{{Role: "admin", Namespace: "*"}}, now)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		id        string
		presented *x509.Certificate
		accepted  bool
	}{
		{"n1", c.Own().Leaf, true}, {"n2", c.Own().Leaf, false}, {"", c.Own().Leaf, false}, {AnyNode, c.Own().Leaf, true}, {AnyNode, read(t, client), false},
	} {
		err := c.ClientConfig(test.id).VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{test.presented}})
		if (err == nil) != test.accepted {
			t.Errorf("wanted %q, got that of %s: %v", test.id, test.presented.Subject.CommonName, err)
		}
	}
}

func TestOnlyTheNodeItselfIsAccepted(t *testing.T) {
	now := time.Now()
	a, _ := authority(t, now)
	c, err := Load(filesOf(t, a, "n1", now), Node{"n1", "main"})
	if err != nil {
		t.Fatal(err)
	}
	client, err := a.IssueClient("n2", []autoscaling.Grant{{Role: "admin", Namespace: "*"}}, now)
	if err != nil {
		t.Fatal(err)
	}
	ofClient := read(t, client)
	expired := read(t, filesOf(t, a, "n3", now.AddDate(-2, 0, 0)).Certificate)
	for name, test := range map[string]struct {
		presented []*x509.Certificate
		id, want  string
	}{
		"itself":            {[]*x509.Certificate{c.Own().Leaf}, "n1", ""},
		"another node":      {[]*x509.Certificate{c.Own().Leaf}, "n2", `presents the certificate of node "n1"`},
		"nothing":           {nil, "n2", "presents no certificate"},
		"a client":          {[]*x509.Certificate{ofClient}, "n2", "incompatible key usage"},
		"expired":           {[]*x509.Certificate{expired}, "n3", "expired"},
		"the authority":     {[]*x509.Certificate{a.certificate}, "n2", "not a node's"},
		"an unknown caller": {[]*x509.Certificate{c.Own().Leaf}, "", `presents the certificate of node "n1"`},
	} {
		if err := c.CheckNode(test.presented, test.id); (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", name, err, test.want)
		}
	}
	if _, err := Load(c.files, Node{"n1", "other"}); err == nil || !strings.Contains(err.Error(), "cluster main") {
		t.Errorf("in another cluster: %v", err)
	}
}
