package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/trust/certs"
	"github.com/asctl/as/internal/trust/secret"
)

// Files are the PEM files of a node: its certificate, the certificate's key, and the authorities that sign the
// certificates of nodes and clients.
type Files struct{ Certificate, Key, Authority string }

// Certificates are the usable content of a node's files. Every new connection uses the newest content.
type Certificates struct {
	files   Files
	node    Node
	current atomic.Pointer[material]

	mu     sync.Mutex
	read   contents // by the last attempt
	usable bool     // what it read
}

type contents struct{ certificate, key, authority string }

type material struct {
	pair          tls.Certificate
	authorities   *x509.CertPool
	authorityFile string
	end           time.Time
}

// Load reads the files of a node.
func Load(files Files, node Node) (*Certificates, error) {
	c := &Certificates{files: files, node: node}
	_, err := c.Reload()
	return c, err
}

// Reload reads the files again. It reports whether that changed what is in use, or why changed files cannot be used. Then
// the earlier content stays in use, and the next calls try them again: a new certificate may not be valid yet.
func (c *Certificates) Reload() (changed bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	text, err := c.files.read()
	news := text != c.read
	if !news && (err != nil || c.usable) {
		return false, err
	}
	c.read, c.usable = text, false
	if err != nil {
		return true, err
	}
	now, err := c.parse(text)
	switch {
	case err == nil:
		c.current.Store(now)
		c.usable = true
		return true, nil
	case news:
		return true, err
	}
	return false, nil // the reason is known
}

// read returns the content of the files, as far as they can be read.
func (f Files) read() (text contents, err error) {
	certificate, certErr := os.ReadFile(f.Certificate)
	key, keyErr := secret.Source{File: f.Key}.Read()
	authority, authorityErr := os.ReadFile(f.Authority)
	return contents{string(certificate), key, string(authority)}, errors.Join(certErr, keyErr, authorityErr)
}

// parse checks that other nodes will accept the certificate.
func (c *Certificates) parse(text contents) (*material, error) {
	pair, err := certs.ParsePair([]byte(text.certificate), []byte(text.key))
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", c.files.Certificate, c.files.Key, err)
	}
	m := &material{pair: pair, authorities: x509.NewCertPool(), authorityFile: text.authority}
	if !m.authorities.AppendCertsFromPEM(certs.Normalize([]byte(text.authority))) {
		return nil, fmt.Errorf("%s has no certificate in PEM form", c.files.Authority)
	}
	presented, err := ReadCertificates([]byte(text.certificate))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.files.Certificate, err)
	}
	if err := m.checkNode(presented, c.node); err != nil {
		return nil, fmt.Errorf("%s: %w", c.files.Certificate, err)
	}
	chains, err := m.verify(presented, x509.ExtKeyUsageClientAuth)
	if err != nil {
		return nil, fmt.Errorf("%s: a node is also a client: %w", c.files.Certificate, err)
	}
	for i, signer := range chains[0] {
		if i == 0 || signer.NotAfter.Before(m.end) {
			m.end = signer.NotAfter
		}
	}
	return m, nil
}

// End returns when the node's certificate, or an authority above it, expires.
func (c *Certificates) End() time.Time { return c.current.Load().end }

// Authorities returns the certificates of the authorities as PEM. It leaves out the rest of their file, such as a key.
func (c *Certificates) Authorities() string {
	return string(ReadBundle([]byte(c.current.Load().authorityFile)).PEM())
}

// Own returns the node's certificate.
func (c *Certificates) Own() *tls.Certificate { return &c.current.Load().pair }

// CheckNode returns an error unless the certificates that the other end of a connection presented prove that it is the
// node of this cluster with the id.
func (c *Certificates) CheckNode(presented []*x509.Certificate, id string) error {
	return c.current.Load().checkNode(presented, Node{ID: id, Cluster: c.node.Cluster})
}

func (m *material) checkNode(presented []*x509.Certificate, want Node) error {
	if len(presented) == 0 {
		return fmt.Errorf("node %q presents no certificate: all nodes of a cluster need tls", want.ID)
	}
	if _, err := m.verify(presented, x509.ExtKeyUsageServerAuth); err != nil {
		return fmt.Errorf("the certificate of node %q is refused: %w; nodes need valid certificates of an authority in ca-file "+
			"(asctl tls issue node %s)", want.ID, err, want.ID)
	}
	switch got, ok := NodeOf(presented[0]); {
	case !ok:
		return fmt.Errorf("the certificate of node %q is not a node's: it must have the DNS name %s", want.ID, want.DNSName())
	case got != want:
		return fmt.Errorf("node %q of cluster %s presents the certificate of node %q of cluster %s: each node needs its own",
			want.ID, want.Cluster, got.ID, got.Cluster)
	}
	return nil
}

func (m *material) verify(presented []*x509.Certificate, usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	between := x509.NewCertPool()
	for _, c := range presented[1:] {
		between.AddCert(c)
	}
	return presented[0].Verify(x509.VerifyOptions{
		Roots: m.authorities, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{usage},
	})
}

// ServerConfig returns the settings of a listener for callers that speak the protocol.
func (c *Certificates) ServerConfig(protocol string, clients tls.ClientAuthType) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			now := c.current.Load()
			return &tls.Config{
				MinVersion: tls.VersionTLS13, NextProtos: []string{protocol}, Certificates: []tls.Certificate{now.pair},
				ClientAuth: clients, ClientCAs: now.authorities,
				SessionTicketsDisabled: true, // a resumed session would outlive its client's authority
			}, nil
		},
	}
}

// ClientConfig returns the settings of one connection to the node with the id.
func (c *Certificates) ClientConfig(id string) *tls.Config {
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.Own(), nil },
		InsecureSkipVerify:   true, // VerifyConnection does it
		VerifyConnection: func(s tls.ConnectionState) error {
			want := id
			if id == AnyNode && len(s.PeerCertificates) > 0 {
				node, _ := NodeOf(s.PeerCertificates[0])
				want = node.ID
			}
			return c.CheckNode(s.PeerCertificates, want)
		},
	}
}

// AnyNode is the id for ClientConfig with which each node of the cluster is accepted.
const AnyNode = "*"
