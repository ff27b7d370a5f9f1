package intake

import (
	"context"
	"crypto/tls"
	"net"
)

type connKey struct{}

// ConnContext is the ConnContext of an http.Server. It makes the connection known to its requests.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	if conn, ok := c.(*Conn); ok {
		return context.WithValue(ctx, connKey{}, conn)
	}
	return ctx
}

// FromContext returns the connection of an HTTP request, or nil if it is not counted. Hold, Release and Clear of nil do
// nothing.
func FromContext(ctx context.Context) *Conn {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c
}
