package sshtunnel

import (
	"io"
	"net"

	"golang.org/x/crypto/ssh"
)

// conn is a channel whose reads end when it is closed. Those of the channel itself wait for the peer, even a dead one.
type conn struct {
	net.Conn
	received *io.PipeReader
}

func newConn(client *ssh.Client, channel net.Conn) *conn {
	received, w := io.Pipe()
	go func() { // ends with the channel or the login
		_, err := io.Copy(w, channel)
		if err == nil && !responds(client) { // a lost login ends its channels as if they were complete
			err = io.ErrUnexpectedEOF
		}
		w.CloseWithError(err)
	}()
	return &conn{channel, received}
}

func (c *conn) Read(p []byte) (int, error) { return c.received.Read(p) }

// CloseWrite ends the input of the peer.
func (c *conn) CloseWrite() error { return c.Conn.(ssh.Channel).CloseWrite() }

func (c *conn) Close() error {
	c.received.CloseWithError(net.ErrClosed)
	return c.Conn.Close()
}
