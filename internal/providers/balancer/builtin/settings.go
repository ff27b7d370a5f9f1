package builtin

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/net/http/httpguts"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

// Settings are the keys of a provider of type "builtin". Each node serves the pools itself, from its own copy of the
// state, so that traffic depends on no leader.
//
//	edge: {type: builtin, pools: {web: {listen: "127.0.0.1:7500", mode: http, health-check: {http: /healthz}}}}
type Settings struct {
	// Pools by name. Groups name a pool to receive its traffic.
	Pools map[string]PoolConfig `json:"pools"`
}

// PoolConfig is one pool.
type PoolConfig struct {
	// Address that this node serves the pool on, as `host:port`. Required.
	Listen string `json:"-" yaml:"listen"`
	// Protocol: `http` or `tcp`. Required.
	Mode Mode `json:"mode"`
	// Namespaces whose groups may join the pool. Not set: all.
	Namespaces []string `json:"namespaces,omitempty"`
	// How the targets are checked.
	HealthCheck HealthCheck `json:"health-check,omitzero"`
	// Number of clients' connections to this node; fewer where file descriptors are scarce.
	MaxConnections int `json:"-" yaml:"max-connections"`
	// Number of connections from one IP address. By default it is half of max-connections.
	MaxPerSource int `json:"-" yaml:"max-connections-per-source"`
	// Number of open requests, or connections in mode tcp, that each node gives to one target. Further ones wait for up to
	// a second and are then rejected. 0: no limit.
	MaxRequestsPerTarget int `json:"max-requests-per-target,omitempty"`
	// Time that an unused connection to a target stays open, in mode http. Keep it below the targets' own timeout.
	IdleTimeout time.Duration `json:"idle-timeout,omitempty"`
	// Time after which a client is cut off that takes none of the data that waits for it.
	SendTimeout time.Duration `json:"-" yaml:"send-timeout"`
	// Networks or addresses of proxies in front of the pool. Their forwarding headers are believed, and those of all other
	// clients are replaced. Mode tcp has it only for proxy-protocol.
	TrustedProxies []string `json:"trusted-proxies,omitzero"`
	// What targets get of a trusted proxy's forwarding headers. `keep`: all, as they came. `replace`: only the client's
	// address, in X-Forwarded-For and X-Real-IP, and its scheme. Not set: `keep`, or `replace` with proxy-protocol.
	ForwardedHeaders ForwardedHeaders `json:"-" yaml:"forwarded-headers"`
	// Connections from trusted-proxies must begin with a PROXY header of version 1 or 2, which names the client. No
	// forwarding header is believed then.
	ProxyProtocol bool `json:"-" yaml:"proxy-protocol"`
	// Path that the node answers itself, for any host name and also on redirect-from: with status 200 while it serves the
	// pool, and with 503 when it is about to stop. Only in mode http. Not set: none.
	ReadyPath string `json:"-" yaml:"ready-path"`
	// Time for which the node keeps serving after SIGTERM while ready-path gives 503, at most 30s.
	StopDelay time.Duration `json:"-" yaml:"stop-delay"`
	// Makes the pool serve HTTPS, with HTTP/1.1 and HTTP/2, in mode http.
	TLS *TLS `json:"-" yaml:"tls"`
	// Address on which this node redirects plain HTTP to the pool's HTTPS, as `host:port`.
	RedirectFrom string `json:"-" yaml:"redirect-from"`
}

// Mode is the protocol of a pool.
type Mode string

const (
	ModeHTTP Mode = "http"
	ModeTCP  Mode = "tcp"
)

// HealthCheck says when a target is healthy. The check goes to the port that the target serves.
type HealthCheck struct {
	// Path to request: a response with status 2xx or 3xx is healthy. Empty: the port must accept connections.
	HTTP string `json:"http,omitempty"`
	// Host header of the request. Empty: the target's address.
	Host string `json:"host,omitempty"`
	// Time between two checks of a target.
	Interval time.Duration `json:"interval,omitempty"`
	// Time that one check may take.
	Timeout time.Duration `json:"timeout,omitempty"`
	// Successes in a row that make an unhealthy target healthy. A new target needs one.
	HealthyThreshold int `json:"healthy-threshold,omitempty"`
	// Failures in a row that make a target unhealthy.
	UnhealthyThreshold int `json:"unhealthy-threshold,omitempty"`

	scheme probe.Scheme
}

const (
	defaultMaxConnections = 20_000
	minSendTimeout        = 100 * time.Millisecond
)

// SetDefaults sets what is zero.
func (c *PoolConfig) SetDefaults() {
	c.MaxConnections = cmp.Or(c.MaxConnections, defaultMaxConnections)
	c.MaxPerSource = cmp.Or(c.MaxPerSource, max(c.MaxConnections/2, 1))
	c.IdleTimeout = cmp.Or(c.IdleTimeout, time.Second)
	c.SendTimeout = cmp.Or(c.SendTimeout, time.Minute)
	c.HealthCheck.SetDefaults()
}

// SetDefaults sets what is zero.
func (h *HealthCheck) SetDefaults() {
	h.Interval = cmp.Or(h.Interval, 2*time.Second)
	h.Timeout = cmp.Or(h.Timeout, time.Second)
	h.HealthyThreshold = cmp.Or(h.HealthyThreshold, 2)
	h.UnhealthyThreshold = cmp.Or(h.UnhealthyThreshold, 2)
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) []error { return validatePools(s.Pools) }

func validatePools(pools map[string]PoolConfig) (errs []error) {
	for _, name := range slices.Sorted(maps.Keys(pools)) {
		if !autoscaling.ValidID(name) {
			errs = append(errs, fmt.Errorf("pools.%s: the name must be %s", name, autoscaling.IDSyntax))
		}
		for _, err := range pools[name].validate() {
			errs = append(errs, fmt.Errorf("pools.%s.%w", name, err))
		}
	}
	return errs
}

func (c PoolConfig) validate() (errs []error) {
	if _, _, err := net.SplitHostPort(c.Listen); err != nil {
		errs = append(errs, fmt.Errorf("listen: %q must be host:port", c.Listen))
	}
	if c.Mode != ModeHTTP && c.Mode != ModeTCP {
		errs = append(errs, fmt.Errorf("mode: %q must be http or tcp", c.Mode))
	}
	if c.MaxConnections < 0 || c.MaxPerSource < 0 {
		errs = append(errs, errors.New("max-connections and max-connections-per-source must not be negative"))
	}
	if c.MaxRequestsPerTarget < 0 {
		errs = append(errs, fmt.Errorf("max-requests-per-target: %d must not be negative", c.MaxRequestsPerTarget))
	}
	if c.IdleTimeout < 0 {
		errs = append(errs, fmt.Errorf("idle-timeout: %s must not be negative", c.IdleTimeout))
	}
	if c.SendTimeout != 0 && c.SendTimeout < minSendTimeout {
		errs = append(errs, fmt.Errorf("send-timeout: %s must be at least %s", c.SendTimeout, minSendTimeout))
	}
	errs = append(errs, c.validateProxies()...)
	errs = append(errs, c.validateReadiness()...)
	errs = append(errs, c.validateTLS()...)
	h := c.HealthCheck
	if !httpguts.ValidHostHeader(h.Host) {
		errs = append(errs, fmt.Errorf("health-check.host: %q must be a host name, such as shop.example.com", h.Host))
	} else if h.Host != "" && h.HTTP == "" {
		errs = append(errs, errors.New("health-check.host: it needs health-check.http, the path to request"))
	}
	if h.HTTP != "" && !strings.HasPrefix(h.HTTP, "/") {
		errs = append(errs, fmt.Errorf("health-check.http: %q must begin with /", h.HTTP))
	}
	if h.Interval < 0 || h.Timeout < 0 || h.HealthyThreshold < 0 || h.UnhealthyThreshold < 0 {
		errs = append(errs, errors.New("health-check: durations and thresholds must not be negative"))
	}
	return errs
}

func (c PoolConfig) validateTLS() (errs []error) {
	switch {
	case c.TLS == nil:
	case c.Mode == ModeTCP:
		errs = append(errs, errors.New("tls: mode tcp passes connections through, with their TLS; remove the key or use mode http"))
	default:
		errs = c.validateACME()
		if _, err := loadCertificates(c.TLS); err != nil {
			errs = append(errs, err)
		}
	}
	switch _, _, err := net.SplitHostPort(c.RedirectFrom); {
	case c.RedirectFrom == "":
	case c.TLS == nil:
		errs = append(errs, errors.New("redirect-from: it needs tls, to redirect to"))
	case err != nil:
		errs = append(errs, fmt.Errorf("redirect-from: %q must be host:port", c.RedirectFrom))
	case c.RedirectFrom == c.Listen:
		errs = append(errs, errors.New("redirect-from: it must differ from listen"))
	}
	return errs
}

// checkPools returns valid pools with their defaults.
func checkPools(pools map[string]PoolConfig) (map[string]PoolConfig, error) {
	if err := errors.Join(validatePools(pools)...); err != nil {
		return nil, fmt.Errorf("built-in balancer: %w", err)
	}
	complete := maps.Clone(pools)
	for name, c := range complete {
		c.SetDefaults()
		complete[name] = c
	}
	return complete, nil
}

// Edge is the balancer with the parts of it that this node runs.
type Edge struct {
	*Balancer
	Server  *Server  // serves the pools
	Checker *Checker // runs while this node leads
}

// Open implements providers.Settings. It returns an *Edge.
func (s *Settings) Open(d providers.Dependencies) (providers.Balancer, error) {
	pools := maps.Clone(s.Pools)
	for name, c := range pools {
		c.MaxConnections = min(cmp.Or(c.MaxConnections, defaultMaxConnections), d.PoolConnections)
		pools[name] = c
	}
	metrics := prometheus.WrapRegistererWith(prometheus.Labels{"balancer": d.Name}, d.Metrics)
	server, err := NewServer(Config{Pools: pools, Logger: d.Logger, Registerer: metrics, AwaitTargets: true})
	if err != nil {
		return nil, err
	}
	checker, err := NewChecker(pools)
	if err != nil {
		return nil, err
	}
	return &Edge{Balancer: NewBalancer(pools, d.PoolReports, checker), Server: server, Checker: checker}, nil
}
