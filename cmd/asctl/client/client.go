// Package client is asctl's connection to a cluster: several addresses that behave as one. It tries a call at one node
// after another, but repeats it only if that cannot make a change twice.
package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// DefaultPort is asserver's gRPC port.
const DefaultPort = "7400"

const (
	// connectPatience is how long an address may take to accept a connection before the next is tried.
	connectPatience = 2 * time.Second
	// callPatience is how long a call is tried if Options.Timeout is 0.
	callPatience = 15 * time.Second
	// deadPatience is how long nodes that refuse connections are tried: long enough for a node to restart, short
	// enough to report a wrong address soon.
	deadPatience = 2 * time.Second
	maxMessage   = 64 << 20
)

// Options are the cluster's addresses and the way to connect to them.
type Options struct {
	// Addresses are host, host:port or a URL of these, tried in order.
	Addresses []string
	// TLS is nil for plain connections.
	TLS   *tls.Config
	Token string
	// Timeout bounds each call with all its attempts, and all calls of an outage together. 0: 15 s for each call, or 2 s if no
	// address accepts connections.
	Timeout time.Duration
	// RequestID is the id of the first change; for further changes a number is appended. Empty: random ids.
	RequestID string
	// Converges reports that the command, when it is repeated, makes only the changes that are missing.
	Converges bool
	// DryRun makes the server check each change without making it.
	DryRun bool
	// RefusesOlderNodes keeps changes from a cluster that is older than asctl; see AdmitChanges.
	RefusesOlderNodes bool
	// Notice is called once, when a call needs several attempts.
	Notice func(string)
	// Dial replaces the network in tests.
	Dial func(context.Context, string) (net.Conn, error)
}

// Cluster is a grpc.ClientConnInterface over all addresses. It is safe for concurrent use.
type Cluster struct {
	options Options
	nodes   []node

	mu      sync.Mutex
	current int // see first
	changes int // number of requests that were given an id
	noticed bool
	warned  []string
	// outage is the start of the first call that has failed since a node last completed one. It is zero if none has.
	outage time.Time

	admission admission
}

type node struct {
	address string
	conn    *grpc.ClientConn
}

// New returns a Cluster. It connects at the first call.
func New(o Options) (*Cluster, error) {
	c := &Cluster{options: o}
	dialOptions := []grpc.DialOption{
		grpc.WithTransportCredentials(transport(o.TLS)),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: connectPatience,
		}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessage)),
	}
	if o.Dial != nil {
		dialOptions = append(dialOptions, grpc.WithContextDialer(o.Dial))
	}
	for _, given := range o.Addresses {
		address, err := hostAndPort(given, o.TLS != nil)
		if err == nil && o.Token != "" && o.TLS == nil && !isLoopback(address) {
			err = errors.New("a token is sent beyond this host only with TLS, which --ca-cert turns on")
		}
		var conn *grpc.ClientConn
		if err == nil {
			// gRPC's own resolver would also ask the DNS for settings, and wait for them.
			conn, err = grpc.NewClient("passthrough:///"+address, dialOptions...)
		}
		if err != nil {
			_ = c.Close()
			return nil, fmt.Errorf("address %q: %w", given, err)
		}
		c.nodes = append(c.nodes, node{address: address, conn: conn})
	}
	return c, nil
}

// Close closes the connections.
func (c *Cluster) Close() error {
	for _, n := range c.nodes {
		_ = n.conn.Close()
	}
	return nil
}

// NewStream opens a stream at the first node that accepts connections, beginning with the one that answered last. It
// does not resume a stream that breaks; Follow does, for events.
func (c *Cluster) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	if desc.ClientStreams { // the others only read
		if err := c.admit(ctx, method); err != nil {
			return nil, err
		}
	}
	ctx = c.authorize(ctx)
	f := failure{attempts: map[int]attempt{}}
	for range c.nodes {
		i := c.first()
		conn := c.nodes[i].conn
		connected := connect(ctx, conn)
		stream, err := conn.NewStream(ctx, desc, method, opts...)
		if err == nil {
			return unframed{stream}, nil
		}
		f.add(attempt{node: i, err: err, sent: connected})
		conn.ResetConnectBackoff()
		c.Next()
	}
	return nil, c.explain(ctx, f, stamped{})
}

// unframed is a stream that returns errors as other calls do.
type unframed struct{ grpc.ClientStream }

func (s unframed) RecvMsg(m any) error { return withoutFraming(s.ClientStream.RecvMsg(m)) }

// Next makes the following node the first that is tried.
func (c *Cluster) Next() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current = (c.current + 1) % len(c.nodes)
}

// first returns the index of the node that the next call tries first.
func (c *Cluster) first() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// connect waits for the connection, at most connectPatience, and reports whether it is up.
func connect(ctx context.Context, conn *grpc.ClientConn) bool {
	ctx, cancel := context.WithTimeout(ctx, connectPatience)
	defer cancel()
	conn.Connect()
	for {
		state := conn.GetState()
		switch state {
		case connectivity.Ready:
			return true
		case connectivity.TransientFailure, connectivity.Shutdown:
			return false
		}
		if !conn.WaitForStateChange(ctx, state) {
			return false
		}
	}
}

func transport(config *tls.Config) credentials.TransportCredentials {
	if config == nil {
		return insecure.NewCredentials()
	}
	return credentials.NewTLS(config)
}

// isLoopback reports whether connections to the address stay on this host.
func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// hostAndPort returns the address to connect to. It accepts a URL, since other tools take one.
func hostAndPort(address string, secure bool) (string, error) {
	if scheme, rest, ok := strings.Cut(address, "://"); ok {
		switch {
		case scheme != "http" && scheme != "https":
			return "", errors.New("expected HOST:PORT, http://HOST:PORT or https://HOST:PORT")
		case scheme == "https" && !secure:
			return "", errors.New("https needs --ca-cert, which turns TLS on")
		}
		if address, rest, _ = strings.Cut(rest, "/"); rest != "" {
			return "", errors.New("a path is not possible")
		}
	}
	if _, port, err := net.SplitHostPort(address); err == nil {
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return "", fmt.Errorf("port %q is not a number from 1 to 65535", port)
		}
		return address, nil
	}
	return net.JoinHostPort(address, DefaultPort), nil
}
