package peer

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/big"
	"net"
	"sync"
	"time"

	"github.com/asctl/as/internal/trust/pki"
)

// handshakeTimeout bounds the whole handshake at the accepting end.
const handshakeTimeout = 5 * time.Second

// Channel makes connections between nodes that both ends can trust: TLS 1.3
// with the nodes' certificates or, if they have none, with one that exists only
// in this process, then a proof by each end, over that TLS connection and both identities, that it knows the cluster's
// secret. Then each end decides whether it accepts the other. Nothing is read
// for Raft or for the peer service before that.
type Channel struct {
	cfg    ChannelConfig
	client *tls.Config
	server *tls.Config
}

// ChannelConfig is what a Channel needs of its node.
type ChannelConfig struct {
	Secrets Secrets
	// Certificates, if not nil, are this node's. The other end must then present
	// the certificate of the node that it says it is.
	Certificates *pki.Certificates
	// Trust is asked about each such certificate, at the handshake and whenever something arrives. It may be nil.
	Trust TrustFunc
	// Identity returns this node's identity as it is now.
	Identity func() Identity
	// Accept returns an error if there must be no connection of the kind with the
	// node, whichever end dialled. Both ends get its text. The identity has been
	// proved.
	Accept func(kind Kind, other Identity) error
	// Met is told each identity that is proved, even if either end refuses the connection. isFormer marks the certificate
	// of a removed or replaced node. It may be nil.
	Met func(other Identity, isFormer bool)
}

// Conn is a connection to a node that has proved itself and was accepted.
type Conn struct {
	*tls.Conn
	raw       net.Conn
	channel   *Channel
	presented []*x509.Certificate // by the other end

	Kind  Kind
	Other Identity

	once   sync.Once
	closed func() // called once by Close; nil: nothing
}

// Close ends the connection at once. It does not write TLS's closing message,
// which a full buffer could hold up.
func (c *Conn) Close() error {
	err := c.raw.Close()
	c.once.Do(func() {
		if c.closed != nil {
			c.closed()
		}
	})
	return err
}

// RefusedError is why one end does not accept the other. Trying again does not
// help until an operator has corrected the cause.
type RefusedError struct {
	Sentence string
}

func (e *RefusedError) Error() string { return e.Sentence }

func refusedf(format string, args ...any) error {
	return &RefusedError{Sentence: refusal(fmt.Sprintf(format, args...))}
}

// NewChannel returns a Channel with a new certificate. It opens no connection.
func NewChannel(cfg ChannelConfig) (*Channel, error) {
	// TLS does not check certificates: proveAsClient and proveAsServer do, so that
	// both ends learn why one is refused. The proofs cover the exporter, which no
	// other connection shares.
	common := tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"as-peer"},
		InsecureSkipVerify: true, SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
		CurvePreferences: []tls.CurveID{tls.X25519},
	}
	c := &Channel{cfg: cfg, client: common.Clone(), server: common.Clone()}
	if own := cfg.Certificates; own != nil {
		c.server.ClientAuth = tls.RequestClientCert
		c.server.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return own.Own(), nil }
		c.client.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own.Own(), nil }
	} else {
		certificate, err := ephemeralCertificate()
		if err != nil {
			return nil, fmt.Errorf("make a certificate: %w", err)
		}
		c.server.Certificates = []tls.Certificate{certificate}
	}
	c.server.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if s, ok := hello.Conn.(*stranger); ok {
			s.advance(greeted)
		}
		return nil, nil
	}
	return c, nil
}

func ephemeralCertificate() (tls.Certificate, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		NotBefore:    time.Unix(0, 0), NotAfter: time.Unix(1<<33, 0), // valid at any time: no clock is consulted
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, nil
}

// Dial makes the handshake on a connection that was dialled, and closes it when
// that fails. The other end must be the node with the id, unless id is empty.
func (c *Channel) Dial(ctx context.Context, raw net.Conn, kind Kind, id string) (*Conn, error) {
	return c.within(ctx, raw, func() (*Conn, error) {
		conn := tls.Client(raw, c.client)
		if err := conn.Handshake(); err != nil {
			return nil, fmt.Errorf("TLS handshake: %w", err)
		}
		tunnel, err := tunnelOf(conn)
		if err != nil {
			return nil, err
		}
		other, err := c.proveAsClient(tunnel, kind, target{id: id, address: raw.RemoteAddr().String()})
		if err != nil {
			return nil, err
		}
		return &Conn{Conn: conn, raw: raw, channel: c, presented: tunnel.presented, Kind: kind, Other: other}, nil
	})
}

// accept makes the handshake on a connection that was accepted, and closes it
// when that fails.
func (c *Channel) accept(ctx context.Context, raw net.Conn) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	return c.within(ctx, raw, func() (*Conn, error) {
		conn := tls.Server(raw, c.server)
		if err := conn.Handshake(); err != nil {
			return nil, fmt.Errorf("TLS handshake: %w", err)
		}
		if s, ok := raw.(*stranger); ok {
			s.advance(encrypted)
		}
		tunnel, err := tunnelOf(conn)
		if err != nil {
			return nil, err
		}
		kind, other, err := c.proveAsServer(tunnel)
		if err != nil {
			return nil, err
		}
		return &Conn{Conn: conn, raw: raw, channel: c, presented: tunnel.presented, Kind: kind, Other: other}, nil
	})
}

// within makes a handshake that ends with ctx.
func (c *Channel) within(ctx context.Context, raw net.Conn, handshake func() (*Conn, error)) (*Conn, error) {
	if deadline, ok := ctx.Deadline(); ok {
		raw.SetDeadline(deadline)
	}
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	conn, err := handshake()
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		raw.Close()
		return nil, err
	}
	raw.SetDeadline(time.Time{})
	return conn, nil
}

// tunnel is a TLS connection on which the two ends have not proved themselves.
type tunnel struct {
	io.ReadWriter
	exporter  []byte              // keying material that only the two ends share
	presented []*x509.Certificate // by the other end
}

func tunnelOf(conn *tls.Conn) (tunnel, error) {
	state := conn.ConnectionState()
	exporter, err := state.ExportKeyingMaterial(exporterName, nil, exporterSize)
	return tunnel{conn, exporter, state.PeerCertificates}, err
}

// checkCertificate returns an error if this node has certificates and the other end
// did not present that of the node.
func (c *Channel) checkCertificate(conn tunnel, node string) error {
	if c.cfg.Certificates == nil {
		return nil
	}
	return c.cfg.Certificates.CheckNode(conn.presented, node)
}
