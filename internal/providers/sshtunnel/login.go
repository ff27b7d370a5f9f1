package sshtunnel

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"syscall"

	"golang.org/x/crypto/ssh"
)

// refusedError is a failed login that a person has to repair.
type refusedError string

func (e refusedError) Error() string { return string(e) }

func (t *Tunnel) login(ctx context.Context) (*ssh.Client, error) {
	key, err := t.Key()
	if err != nil {
		return nil, err
	}
	signer, _ := ssh.NewSignerFromKey(key) // fails only for other types
	pinned, _, _, _, err := ssh.ParseAuthorizedKey([]byte(t.HostKey()))
	if err != nil && !t.PinsFirstKey {
		return nil, fmt.Errorf("read the pinned host key: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", t.Host.SSHAddress)
	if err != nil {
		return nil, unreachable(ctx, err)
	}
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })() // the handshake has no timeout of its own
	greeted := &greetedConn{Conn: socket}
	var isTrusted atomic.Bool
	conn, channels, requests, err := ssh.NewClientConn(greeted, t.Host.SSHAddress, &ssh.ClientConfig{
		User: t.Host.User, Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyAlgorithms: algorithmsOf(pinned),
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			if pinned == nil {
				pinned = key
			}
			if !bytes.Equal(key.Marshal(), pinned.Marshal()) {
				return otherKey(ssh.FingerprintSHA256(key), pinned)
			}
			isTrusted.Store(true)
			return nil
		},
	})
	if err == nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.firstKey = string(bytes.TrimSpace(ssh.MarshalAuthorizedKey(pinned)))
		return ssh.NewClient(conn, channels, requests), nil
	}
	if refused, ok := errors.AsType[refusedError](err); ok {
		return nil, refused
	}
	if differ, ok := errors.AsType[*ssh.AlgorithmNegotiationError](err); ok && differ.What == "host key" && pinned != nil {
		return nil, otherKey("none of type "+pinned.Type(), pinned)
	}
	if isTrusted.Load() && ctx.Err() == nil {
		return nil, refusedError("sshd refuses the login: check that the authorized_keys of user " + t.Host.User +
			" has the line of `asctl host ssh-key`, and that AllowUsers and AllowGroups in sshd_config include the user")
	}
	return nil, unreachable(ctx, err)
}

// algorithmsOf makes a server with several keys show the pinned one.
func algorithmsOf(key ssh.PublicKey) []string {
	if key == nil {
		return nil
	}
	if key.Type() == ssh.KeyAlgoRSA {
		return []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}
	}
	return []string{key.Type()}
}

func otherKey(shown string, pinned ssh.PublicKey) error {
	return refusedError(fmt.Sprintf("it has another host key (%s, not %s): if the host was installed anew, "+
		"run `asctl host add` with --replace", shown, ssh.FingerprintSHA256(pinned)))
}

// unreachable words a network error. The text has no local port, so that it stays the same while the cause does. It
// wraps nothing and avoids "connection refused": Docker's client would replace such an error by advice of its own.
func unreachable(ctx context.Context, err error) error {
	cause := err.Error()
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		cause = failed.Err.Error()
	}
	_, isLookup := errors.AsType[*net.DNSError](err)
	switch {
	case isLookup:
		return errors.New("the node cannot resolve the name: correct its DNS, or use an IP address")
	case ctx.Err() != nil, os.IsTimeout(err):
		cause = "no response within " + loginTimeout.String()
	case errors.Is(err, syscall.ECONNREFUSED):
		cause = "the port is closed"
	}
	return errors.New(cause + ": check that sshd listens there, and that firewalls let each node reach it")
}

// greetedConn fails if the server's version line is that of Tailscale SSH, which does not read authorized_keys.
type greetedConn struct {
	net.Conn
	greeting []byte
}

const tailscaleGreeting = "SSH-2.0-Tailscale"

func (c *greetedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.greeting = append(c.greeting, p[:min(n, len(tailscaleGreeting)-len(c.greeting))]...)
	if string(c.greeting) == tailscaleGreeting {
		return 0, refusedError("Tailscale SSH answers, and does not forward the engine's socket: " +
			"run `tailscale set --ssh=false` on the host, or let OpenSSH listen on another port")
	}
	return n, err
}
