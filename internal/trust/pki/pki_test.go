package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func authority(t *testing.T, now time.Time) (*Authority, *x509.CertPool) {
	t.Helper()
	dir := t.TempDir()
	file, err := Init(dir, "main", now)
	if err != nil {
		t.Fatal(err)
	}
	a, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(read(t, file))
	return a, trusted
}

func read(t *testing.T, file string) *x509.Certificate {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	found, err := ReadCertificates(text)
	if err != nil {
		t.Fatal(err)
	}
	return found[0]
}

func TestIssuedCertificatesIdentifyTheirOwners(t *testing.T) {
	now := time.Now()
	a, trusted := authority(t, now)
	node, err := a.IssueNode("n1", []string{"10.0.0.1", "n1.example.net"}, now)
	if err != nil {
		t.Fatal(err)
	}
	grants := []autoscaling.Grant{
		{Role: "editor", Namespace: "default"}, {Role: "viewer", Namespace: "*", Groups: []string{"api", "web"}},
	}
	client, err := a.IssueClient("alice", grants, now)
	if err != nil {
		t.Fatal(err)
	}

	c := read(t, node)
	if got, ok := NodeOf(c); !ok || got != (Node{"n1", "main"}) {
		t.Errorf("node %v, %t", got, ok)
	}
	for _, name := range []string{"n1.node.main.as", "10.0.0.1", "n1.example.net", "localhost", "127.0.0.1"} {
		if _, err := c.Verify(x509.VerifyOptions{Roots: trusted, DNSName: name}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if key := c.PublicKey.(*ecdsa.PublicKey); key.Curve != elliptic.P256() {
		t.Errorf("curve %s", key.Params().Name)
	}

	c = read(t, client)
	if got, err := ClientOf(c); err != nil || !reflect.DeepEqual(got, Client{"alice", grants}) {
		t.Errorf("client %v: %v", got, err)
	}
	if got, ok := NodeOf(c); ok {
		t.Errorf("the client's certificate identifies node %v", got)
	}
	if _, err := c.Verify(x509.VerifyOptions{Roots: trusted}); err == nil {
		t.Error("the client's certificate can be a server's")
	}
	if info, err := os.Stat(strings.TrimSuffix(client, ".pem") + "-key.pem"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the key's file: %v, %v", info.Mode(), err)
	}
}

func TestACertificateEndsWithItsAuthority(t *testing.T) {
	now := time.Now()
	a, _ := authority(t, now)
	file, err := a.IssueNode("n1", nil, now.AddDate(9, 6, 0))
	if err != nil {
		t.Fatal(err)
	}
	if c := read(t, file); !c.NotAfter.Equal(a.certificate.NotAfter) {
		t.Errorf("it ends at %s, the authority at %s", c.NotAfter, a.certificate.NotAfter)
	}
	if _, err := a.IssueNode("n2", nil, now.AddDate(10, 0, 1)); err == nil || !strings.Contains(err.Error(), "expired") {
		t.Errorf("after the authority's end: %v", err)
	}
}

func TestFilesAreNeverReplaced(t *testing.T) {
	now := time.Now()
	a, _ := authority(t, now)
	if _, err := Init(a.dir, "main", now); err == nil || !strings.Contains(err.Error(), "exists already") {
		t.Errorf("a second authority: %v", err)
	}
	orphan := filepath.Join(a.dir, "n1.pem") // without its key
	if err := os.WriteFile(orphan, []byte("kept"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := a.IssueNode("n1", nil, now); err == nil || !strings.Contains(err.Error(), "exists already") {
		t.Errorf("over a file: %v", err)
	}
	if text, _ := os.ReadFile(orphan); string(text) != "kept" {
		t.Errorf("the file has %q", text)
	}
	if _, err := os.Stat(filepath.Join(a.dir, "n1-key.pem")); err == nil {
		t.Error("a key without certificate was left")
	}
}

func TestWrongNamesAreRefused(t *testing.T) {
	now := time.Now()
	a, _ := authority(t, now)
	for _, test := range []struct{ id, host, want string }{
		{"N1", "10.0.0.1", "node id"}, {"../n1", "10.0.0.1", "node id"},
		{"n1", "n2.node.main.as", "name of a node"}, {"n1", "https://n1", "without scheme"},
		{"n1", "*.node.main.as", "without scheme"}, {"n1", "n1:7400", "without scheme"}, {"n1", "", "without scheme"},
	} {
		if _, err := a.IssueNode(test.id, []string{test.host}, now); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s %s: %v, want %q", test.id, test.host, err, test.want)
		}
	}
	for _, name := range []string{"", "../alice", "alice\n", "-alice", strings.Repeat("a", 65)} {
		if _, err := a.IssueClient(name, []autoscaling.Grant{{Role: "viewer", Namespace: "*"}}, now); err == nil {
			t.Errorf("client %q is accepted", name)
		}
	}
	if _, err := Init(t.TempDir(), "Main", now); err == nil {
		t.Error("cluster Main is accepted")
	}
}

func TestACertificateOfSeveralNodesIdentifiesNone(t *testing.T) {
	for names, want := range map[string]bool{
		"n1.node.main.as": true, "example.net n1.node.main.as": true, "n1.node.main.as n2.node.main.as": false,
		"*.node.main.as": false, "n1.node.main.as.example.net": false, "n1.node.as": false, "x.n1.node.main.as": false, "": false,
	} {
		if _, ok := NodeOf(&x509.Certificate{DNSNames: strings.Fields(names)}); ok != want {
			t.Errorf("%q: %t", names, ok)
		}
	}
}

func FuzzClientOf(f *testing.F) {
	f.Add("alice", "as:grant:editor@default")
	f.Add("alice", "as:grant:editor@*")
	f.Add("alice", "as:grant:executor@default/web+api/add-two")
	f.Add("", "as:grant:root@default")
	f.Add("alice", "https://example.net/as:grant:admin@*")
	f.Fuzz(func(t *testing.T, name, text string) {
		uri, err := url.Parse(text)
		if err != nil {
			return
		}
		c := &x509.Certificate{URIs: []*url.URL{uri}, DNSNames: []string{name}}
		c.Subject.CommonName = name
		client, err := ClientOf(c)
		if err != nil {
			return
		}
		for _, g := range client.Grants {
			if again, err := autoscaling.ParseGrant(g.String()); err != nil || !reflect.DeepEqual(again, g) || uriOf(g).String() != uri.String() { // schemes are parsed in lower case
				t.Errorf("%q is read as %v", text, g)
			}
		}
		if node, ok := NodeOf(c); ok && node.DNSName() != name {
			t.Errorf("%q is read as %v", name, node)
		}
	})
}
