package libvirt

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"

	"github.com/asctl/as/internal/trust/secret"
)

// endpoint is where a libvirt daemon listens, and the driver that it uses for the connection.
type endpoint struct {
	driver    string // URI for the daemon, such as qemu:///system
	transport string // unix, tcp or tls
	address   string
	fallback  string // socket that is tried if there is no connection to address; empty: none
}

const (
	defaultSocket  = "/var/run/libvirt/libvirt-sock"
	modularSocket  = "/var/run/libvirt/virtqemud-sock" // of hosts with a daemon for each driver, and no proxy
	defaultTCPPort = "16509"
	defaultTLSPort = "16514"
)

// parseURI reads a connection URI as libvirt's own programs do.
func parseURI(uri string) (endpoint, error) {
	u, err := url.Parse(uri)
	if err != nil {
		return endpoint{}, err
	}
	driver, transport, _ := strings.Cut(u.Scheme, "+")
	if driver != "qemu" && driver != "test" || len(u.Path) < 2 {
		return endpoint{}, errors.New("it must begin with qemu or test, and have a path such as /system")
	}
	if transport == "" {
		if transport = "tls"; u.Host == "" {
			transport = "unix"
		}
	}
	e := endpoint{driver: driver + "://" + u.Path, transport: transport}
	switch {
	case transport == "unix" && u.Host == "":
		e.address = cmp.Or(u.Query().Get("socket"), defaultSocket)
		if u.Query().Get("socket") == "" && e.driver == "qemu:///system" {
			e.fallback = modularSocket
		}
	case transport == "tcp" && u.Host != "":
		e.address = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultTCPPort))
	case transport == "tls" && u.Host != "":
		e.address = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultTLSPort))
	default:
		return endpoint{}, errors.New("it must be like qemu+unix:///system?socket=FILE or qemu+tls://HOST/system")
	}
	return e, nil
}

// dial connects to the daemon.
func (e endpoint) dial(ctx context.Context, files secret.ClientFiles) (net.Conn, error) {
	if e.transport != "tls" {
		conn, first := new(net.Dialer).DialContext(ctx, e.transport, e.address)
		if first == nil || e.fallback == "" {
			return conn, first
		}
		conn, err := new(net.Dialer).DialContext(ctx, e.transport, e.fallback)
		if err != nil {
			return nil, fmt.Errorf("%w; %w", first, err)
		}
		return conn, nil
	}
	config, err := secret.ClientTLS(files)
	if err != nil {
		return nil, err
	}
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", e.address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	// The daemon sends a byte when it has accepted the client's certificate.
	if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("the daemon refuses the certificate: %w", err)
	}
	return conn, nil
}
