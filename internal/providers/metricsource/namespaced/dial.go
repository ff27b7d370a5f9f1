package namespaced

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/metricsource/service"
)

const (
	// maxReceived bounds what one connection reads. It is above the size of a JSON document, which has its own error.
	maxReceived = 5 << 20
	// closeDelay is how long a connection may outlast the timeout, so that a driver can end it in order.
	closeDelay = time.Second

	externalAdvice = "a host outside the namespace needs `external: true`, and so admin@*"
)

// dial opens each connection of a poll, also for a redirect or a further host of a data source name.
func (s Source) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := s.connect(ctx, network, address)
	if err != nil {
		return nil, err
	}
	expiry := time.AfterFunc(s.timeout()+closeDelay, func() { _ = conn.Close() })
	return &boundedConn{Conn: conn, expiry: expiry}, nil
}

func (s Source) connect(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address) // after an error, the host is empty
	switch {
	case network != "tcp":
		return nil, errors.New("a metric source connects only by TCP")
	case s.Record.External:
		return new(net.Dialer).DialContext(ctx, network, address)
	case autoscaling.ValidateServiceName(host) != nil:
		return nil, fmt.Errorf("%s is not a service name; %s", host, externalAdvice)
	}
	dial := service.Options{Namespace: s.Record.Namespace}.Dialer(s.Node)
	conn, err := dial(ctx, network, address)
	if err != nil && strings.Contains(host, ".") {
		return nil, fmt.Errorf("%w; %s", err, externalAdvice)
	}
	return conn, err
}

// boundedConn ends a reply that is endless or never comes, also where a driver does not watch its context.
type boundedConn struct {
	net.Conn
	expiry   *time.Timer
	received int
}

func (c *boundedConn) Read(p []byte) (int, error) {
	if c.received > maxReceived {
		return 0, fmt.Errorf("the reply has more than %d bytes", maxReceived)
	}
	n, err := c.Conn.Read(p)
	c.received += n
	return n, err
}

func (c *boundedConn) Close() error {
	c.expiry.Stop()
	return c.Conn.Close()
}
