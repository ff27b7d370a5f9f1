package builtin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/providers"
)

// Config configures a Server.
type Config struct {
	Pools      map[string]PoolConfig
	StopGrace  time.Duration         // time for open requests when Run ends; default 10 s
	Logger     hclog.Logger          // nil: none
	Registerer prometheus.Registerer // nil: metrics are not shown
	// AwaitTargets delays listening until SetTargets or SetApplied. A client that knows several nodes moves on after a
	// refused connection, but not after a status 503.
	AwaitTargets bool
}

const (
	defaultStopGrace = 10 * time.Second
	// listenRetry is the time between attempts to listen. Another node of the host may hold the address until it stops.
	listenRetry = time.Second
	// firstCheckTimeout bounds the time that a pool with targets waits for a healthy one before it listens.
	firstCheckTimeout = time.Second
	firstCheckPoll    = 5 * time.Millisecond
)

// Server is the data plane of a node.
type Server struct {
	config  Config
	pools   map[string]*pool
	checker *Checker // this node's own
	bell    bell
}

// NewServer checks the settings. Run serves.
func NewServer(config Config) (*Server, error) {
	pools, err := checkPools(config.Pools)
	if err != nil {
		return nil, err
	}
	config.StopGrace = cmp.Or(config.StopGrace, defaultStopGrace)
	if config.Logger == nil {
		config.Logger = hclog.NewNullLogger()
	}
	metrics, err := newMetrics(config.Registerer)
	if err != nil {
		return nil, fmt.Errorf("built-in balancer: %w", err)
	}
	s := &Server{config: config, pools: make(map[string]*pool, len(pools))}
	for name, c := range pools {
		s.pools[name] = newPool(name, c, metrics.of(name), &s.bell)
		if s.pools[name].certificates, err = loadCertificates(c.TLS); err != nil {
			return nil, fmt.Errorf("built-in balancer: pools.%s.%w", name, err)
		}
		s.pools[name].holder.hurry = func() { s.checker.hurry(name) }
	}
	s.checker = newChecker(pools)
	s.checker.routed = s.pools
	s.checker.isBusy = func(pool string, key targetKey) bool { return s.pools[pool].excusesTimeout(key) }
	return s, nil
}

// Run serves all pools until ctx ends, and then until open requests have ended or StopGrace is over. A pool that cannot
// listen is tried again while the others are served.
func (s *Server) Run(ctx context.Context) error {
	var running sync.WaitGroup
	running.Go(func() { _ = s.checker.Run(ctx) }) // ends with ctx only
	for _, name := range slices.Sorted(maps.Keys(s.pools)) {
		running.Go(func() { s.serve(ctx, s.pools[name]) })
		running.Go(func() { s.pools[name].certificates.watch(ctx, s.config.Logger.With("pool", name)) })
	}
	running.Wait()
	for _, p := range s.pools {
		p.closeIdle()
	}
	return nil
}

func (s *Server) serve(ctx context.Context, p *pool) {
	context.AfterFunc(ctx, p.holder.stop)
	context.AfterFunc(ctx, p.announceStop)
	defer p.background.begin(ctx)() // requests need it until the last one has ended
	if s.config.AwaitTargets {
		s.awaitTargets(ctx, p)
	}
	for ctx.Err() == nil {
		err := s.serveOnce(ctx, p)
		if err == nil {
			return
		}
		s.cannotListen(ctx, p, err)
		select {
		case <-time.After(listenRetry):
		case <-ctx.Done():
		}
	}
}

func (s *Server) cannotListen(ctx context.Context, p *pool, err error) {
	if p.listening("", err.Error()) && ctx.Err() == nil {
		s.config.Logger.Error("pool is not served, will retry", "pool", p.name, "listen", p.config.Listen, "error", err)
	}
}

// awaitTargets returns when the pool knows where to send requests, or ctx ends. Meanwhile it reports an address that
// cannot be used.
func (s *Server) awaitTargets(ctx context.Context, p *pool) {
	for known := false; !known; {
		if err := checkAddress(ctx, p.config.Listen); err != nil {
			s.cannotListen(ctx, p, err)
		} else {
			p.listening("", "")
		}
		select {
		case <-p.known:
			known = true
		case <-time.After(listenRetry):
		case <-ctx.Done():
			return
		}
	}
	ctx, cancel := context.WithTimeout(ctx, firstCheckTimeout)
	defer cancel()
	for {
		if !slices.ContainsFunc(p.table.Load().all, (*route).lacksHealthy) || providers.Pause(ctx, firstCheckPoll) != nil {
			return
		}
	}
}

// serveOnce serves the pool until ctx ends or a listener fails.
func (s *Server) serveOnce(ctx context.Context, p *pool) error {
	logger := s.config.Logger
	mainLimits, plainLimits := p.config.portLimits()
	bare, err := listenTCP(ctx, p.config.Listen)
	if err != nil {
		return err
	}
	serving, ctx := errgroup.WithContext(ctx)
	if p.config.RedirectFrom != "" {
		barePlain, err := listenTCP(ctx, p.config.RedirectFrom)
		if err != nil {
			_ = bare.Close()
			return err
		}
		plain := p.openPort(barePlain, plainLimits, logger)
		defer plain.Close()
		front := newRedirectFront(p, barePlain.Addr(), bare.Addr(), logger)
		serving.Go(func() error { return plain.serve(ctx, front, s.config.StopGrace) })
	}
	main := p.openPort(bare, mainLimits, logger)
	defer main.Close()
	p.listening(main.Addr().String(), "")
	defer p.listening("", "")
	var f front = &tcpFront{p, logger}
	if p.config.Mode == ModeHTTP {
		f = newHTTPFront(p, logger)
	}
	serving.Go(func() error { return main.serve(ctx, f, s.config.StopGrace) })
	return serving.Wait()
}

// SetTargets makes the pool serve exactly these targets, read from the applied state at index. It is cheap when nothing
// has changed. A pool that this node does not list is ignored. One goroutine calls it, in the order of the states.
func (s *Server) SetTargets(pool string, index uint64, targets []providers.Target) {
	p := s.pools[pool]
	if p == nil {
		return
	}
	if p.set(index, targets) {
		s.checker.SetTargets(pool, targets)
	}
	p.setKnown()
}

// SetApplied records that the targets of all pools are the same at this index. A node that writes much would report
// each index, so that is done only for pools that have had targets. The leader learns the others with the next ping.
func (s *Server) SetApplied(index uint64) {
	changed := false
	for _, p := range s.pools {
		changed = p.index.Swap(index) != index && p.used.Load() || changed
		p.setKnown()
	}
	if changed {
		s.bell.ring()
	}
}

// Targets returns the last targets that were set for a pool of this node.
func (s *Server) Targets(pool string) []providers.Target {
	p := s.pools[pool]
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.given)
}

// Pools returns the names of the pools that this node serves, in order.
func (s *Server) Pools() []string { return slices.Sorted(maps.Keys(s.pools)) }

// IsTCP reports whether this node has the pool in mode tcp.
func (s *Server) IsTCP(pool string) bool {
	p := s.pools[pool]
	return p != nil && p.config.Mode == ModeTCP
}

// Report returns the reports of all pools for the leader, in the order of their names.
func (s *Server) Report() []PoolReport {
	reports := make([]PoolReport, 0, len(s.pools))
	for _, name := range s.Pools() {
		reports = append(reports, s.pools[name].report())
	}
	return reports
}

// Changed returns a channel that is closed when there is a report worth sending: an index was applied, the last open
// request of a draining target ended, a group's first request is held or its last one released, or a pool began or
// failed to listen. Get the channel before the Report that it is about.
func (s *Server) Changed() <-chan struct{} { return s.bell.changed() }

// Addr returns the address that the pool listens on, or "" if it does not listen.
func (s *Server) Addr(pool string) string {
	p := s.pools[pool]
	if p == nil {
		return ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.address
}

// ProblemStarting is the Problem of a pool that does not listen although nothing is wrong with its address.
const ProblemStarting = "it does not listen before its targets are known"

// Problem returns the reason why the pool is not served, or "" if it is.
func (s *Server) Problem(pool string) string {
	p := s.pools[pool]
	if p == nil {
		return "this node does not have the pool"
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.problem != "":
		return p.problem
	case p.address == "":
		return ProblemStarting
	default:
		return ""
	}
}
