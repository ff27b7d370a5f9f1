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

	"github.com/asctl/as/internal/intake"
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

func (p *pool) openPort(ctx context.Context, address string, limits intake.Limits, logger hclog.Logger) (*port, error) {
	var config net.ListenConfig
	config.SetMultipathTCP(false) // emptyBacklog needs a plain TCP socket
	bare, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	var limited net.Listener
	if p.config.ProxyProtocol {
		proxied := &proxyListener{
			Listener: intake.Listen(bare, intake.Limits{Total: limits.Total}, nil, nil),
			proxies:  p.forwarding.proxies, timeout: readHeaderTimeout, invalid: p.invalidHeaderReporter(logger),
		}
		limited = proxied.start(limits.PerSource, p.metrics.refused.Inc)
	} else {
		limited = intake.Listen(bare, limits, nil, p.metrics.refused.Inc)
	}
	return &port{clientListener{limited, p, p.unexpectedHeaderReporter(logger)}, bare.(*net.TCPListener), logger}, nil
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
			logger.Warn("connection without a valid PROXY header closed", "pool", p.name, "sender", proxy.String(), "error", err,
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
