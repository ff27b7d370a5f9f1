package builtin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"github.com/asctl/as/internal/sys/intake"
)

// headerLogInterval is the least time between two log lines about the PROXY headers of a port.
const headerLogInterval = 10 * time.Second

// port is an address that a pool listens on: its listen, or its redirect-from.
type port struct {
	clientListener
	bare   *net.TCPListener
	logger hclog.Logger
}

// front serves the connections of a port until ctx ends, and then gives them grace to end.
type front interface {
	serve(ctx context.Context, listener net.Listener, grace time.Duration) error
}

// portLimits bound the connections of a port.
type portLimits struct {
	own       int   // for this port alone
	shared    slots // with the pool's other port; nil: none
	perSource int
}

// portLimits returns the limits of listen and of redirect-from. The latter shares max-connections if it carries the traffic
// of a proxy that terminates TLS, or if a flood of a few hundred connections would make the ready-path fail.
func (c PoolConfig) portLimits() (main, plain portLimits) {
	main = portLimits{own: c.MaxConnections, perSource: c.MaxPerSource}
	plain = portLimits{own: maxRedirectConnections, perSource: maxRedirectConnections / 2}
	hasProxies := len(c.TrustedProxies) > 0
	needsMore := hasProxies || c.ReadyPath != ""
	if c.RedirectFrom != "" && needsMore {
		main.own = 0
		main.shared = make(slots, c.MaxConnections)
		plain.shared = main.shared
	}
	if hasProxies && !c.ProxyProtocol { // each port counts a source apart, and one must not get all of max-connections
		plain.perSource = max(plain.perSource, c.MaxPerSource/2)
	}
	return main, plain
}

func listenTCP(ctx context.Context, address string) (*net.TCPListener, error) {
	var config net.ListenConfig
	config.SetMultipathTCP(false) // emptyBacklog needs a plain TCP socket
	bare, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return bare.(*net.TCPListener), nil
}

// openPort stacks the listeners of a port. The limit for one source comes after the PROXY header, which names the source.
func (p *pool) openPort(bare *net.TCPListener, limits portLimits, logger hclog.Logger) *port {
	var first intake.Limits
	if limits.shared == nil {
		first.Total = limits.own
	}
	if !p.config.ProxyProtocol {
		first.PerSource = limits.perSource
	}
	var listener net.Listener = intake.Listen(bare, first, nil, p.metrics.refused.Inc)
	if limits.shared != nil {
		listener = &sharingListener{
			Listener: listener, shared: limits.shared, reserve: make(slots, limits.own), closed: make(chan struct{}),
		}
	}
	if p.config.ProxyProtocol {
		proxied := &proxyListener{
			Listener: listener, proxies: p.forwarding.proxies, timeout: readHeaderTimeout,
			invalid: p.invalidHeaderReporter(logger),
		}
		listener = proxied.start(limits.perSource, p.metrics.refused.Inc)
	}
	return &port{clientListener{listener, p, p.unexpectedHeaderReporter(logger)}, bare, logger}
}

// invalidHeaderReporter returns a function that counts each invalid PROXY header, and logs some.
func (p *pool) invalidHeaderReporter(logger hclog.Logger) func(net.Addr, error) {
	sometimes := &rate.Sometimes{Interval: headerLogInterval}
	return func(proxy net.Addr, err error) {
		p.metrics.invalidHeader.Inc()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = fmt.Errorf("it is not complete after %s", readHeaderTimeout)
		}
		sometimes.Do(func() {
			logger.Warn("connection without a valid PROXY header closed",
				"pool", p.name, "sender", proxy.String(), "error", err,
				"advice", "turn the PROXY protocol on in the proxy, also for its health checks, or turn proxy-protocol off")
		})
	}
}

// unexpectedHeaderReporter returns a function that logs some of the PROXY headers that the pool does not read.
func (p *pool) unexpectedHeaderReporter(logger hclog.Logger) func(net.Addr) {
	advice := "set proxy-protocol and trusted-proxies, or turn the PROXY protocol off in the proxy"
	if p.config.ProxyProtocol {
		advice = "if the sender is your proxy, add it to trusted-proxies"
	}
	sometimes := &rate.Sometimes{Interval: headerLogInterval}
	return func(sender net.Addr) {
		sometimes.Do(func() {
			logger.Warn("connection begins with a PROXY header that the pool does not expect",
				"pool", p.name, "sender", sender.String(), "advice", advice)
		})
	}
}

// serve runs the front until ctx ends or the listener fails. The front stops once the kernel has no connection for it.
func (p *port) serve(ctx context.Context, f front, grace time.Duration) error {
	accepting, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	unwatch := context.AfterFunc(ctx, func() {
		defer stop()
		if err := emptyBacklog(p.bare); err != nil {
			p.logger.Warn("new connections may be reset while the pool stops", "pool", p.pool.name, "error", err)
		}
	})
	defer unwatch()
	err := f.serve(accepting, p.clientListener, grace)
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
