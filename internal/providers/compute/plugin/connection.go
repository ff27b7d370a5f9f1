package plugin

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/proto/provider/v1"
)

const (
	unixScheme = "unix://"
	// The versions of the protocol that this package speaks.
	oldestVersion, newestVersion = 1, 1
	// maxListing is the largest message: a listing of 100,000 machines.
	maxListing = 64 << 20
)

// connection is the connection to a plug-in, which may be down, restarted or replaced at any time.
type connection struct {
	address string
	conn    *grpc.ClientConn
	client  providerv1.ProviderServiceClient

	mu   sync.Mutex
	now  *providerv1.DescribeResponse // of the present connection; nil: not known
	last *providerv1.DescribeResponse // of any connection; nil: there was none
}

func connect(s *Settings) (*connection, error) {
	c := &connection{address: s.Address}
	network, place := "tcp", s.Address
	transport, authority := insecure.NewCredentials(), "localhost"
	if path, isUnix := strings.CutPrefix(s.Address, unixScheme); isUnix {
		network, place = "unix", path
	} else {
		config, err := secret.ClientTLS(s.TLS)
		if err != nil {
			return nil, err
		}
		transport, authority = credentials.NewTLS(config), s.Address
	}
	var err error
	c.conn, err = grpc.NewClient("passthrough:///plugin",
		grpc.WithTransportCredentials(transport), grpc.WithAuthority(authority),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxListing)),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{
				BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second,
			},
			MinConnectTimeout: 5 * time.Second,
		}),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			c.describe(nil) // another program may listen now
			return (&net.Dialer{}).DialContext(ctx, network, place)
		}),
	)
	if err != nil {
		return nil, err
	}
	c.client = providerv1.NewProviderServiceClient(c.conn)
	return c, nil
}

func (c *connection) describe(d *providerv1.DescribeResponse) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.now = d; d != nil {
		c.last = d
	}
}

// ready connects if necessary, and returns what the plug-in can do. Its errors are Unavailable: nothing was done yet.
func (c *connection) ready(ctx context.Context) (*providerv1.DescribeResponse, error) {
	c.mu.Lock()
	now := c.now
	c.mu.Unlock()
	if now != nil && c.conn.GetState() == connectivity.Ready {
		return now, nil
	}
	d, err := c.client.Describe(ctx, &providerv1.DescribeRequest{
		OldestVersion: proto.Int32(oldestVersion), NewestVersion: proto.Int32(newestVersion),
	})
	switch {
	case err != nil:
		return nil, c.errorf(providers.Unavailable, "%s", reason(err))
	case d.Error != nil:
		return nil, c.errorf(providers.Unavailable, "%s", d.GetError().GetMessage())
	case d.GetVersion() < oldestVersion || d.GetVersion() > newestVersion:
		return nil, c.errorf(providers.Unavailable, "it speaks version %d of the protocol, this node %d to %d",
			d.GetVersion(), oldestVersion, newestVersion)
	}
	c.describe(d)
	return d, nil
}

// errorf returns an error that names the plug-in.
func (c *connection) errorf(class providers.Class, format string, args ...any) error {
	return providers.Errorf(class, "plug-in at %s: %s", c.address, fmt.Sprintf(format, args...))
}

// known returns what the plug-in could do when it was last asked, without asking it. It is empty before that.
func (c *connection) known() *providerv1.DescribeResponse {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// response is a response of the plug-in about one machine or place.
type response interface {
	GetError() *providerv1.Error
}

// ask makes one call that ends within the time-out.
func ask[Q any, R response](
	ctx context.Context, p *Provider, what string, timeout time.Duration,
	method func(context.Context, Q, ...grpc.CallOption) (R, error), request Q,
) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var none R
	if _, err := p.ready(ctx); err != nil {
		return none, err
	}
	if err := p.spend(request); err != nil {
		return none, err
	}
	r, err := method(ctx, request)
	if err != nil {
		return none, p.errorf(providers.UnknownOutcome, "%s: %s", what, reason(err))
	}
	err = errorOf(r.GetError())
	p.budget.Observe(err)
	return r, err
}

// reason returns the message of a gRPC error. That of a connection error is in quotes after a prefix of its own.
func reason(err error) string {
	message := status.Convert(err).Message()
	if inner, ok := strings.CutPrefix(message, `connection error: desc = "transport: `); ok {
		return strings.TrimSuffix(inner, `"`)
	}
	return message
}

func errorOf(e *providerv1.Error) error {
	if e == nil {
		return nil
	}
	class := providers.Class(e.GetClass().String())
	if e.GetClass() == providerv1.Error_CLASS_UNSPECIFIED {
		class = providers.UnknownOutcome
	}
	err := providers.Errorf(class, "%s", e.GetMessage())
	err.RetryAfter = e.GetRetryAfter().AsDuration()
	return err
}
