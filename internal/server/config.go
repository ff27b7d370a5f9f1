// Package server is the composition root. It builds a node out of the state, the cluster, the scheduler, the providers
// and the API, runs it, and stops it in order. It is the only package that knows all the others, and it decides nothing
// itself.
package server

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/audit"
	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/trust/secret"
)

// Config is the configuration of a node. It is immutable after New.
type Config struct {
	Dev         bool   // one node, in memory unless DataDir is set
	NodeID      string // unique in the cluster, [a-z]([a-z0-9-]{0,61}[a-z0-9])?
	DataDir     string // empty only with Dev
	ClusterName string // part of every ARI; fixed at bootstrap

	GRPCAddr, HTTPAddr, RaftAddr                            string // host:port to listen on
	AdvertiseGRPCAddr, AdvertiseHTTPAddr, AdvertiseRaftAddr string // what others dial; empty: the listen address
	PprofAddr                                               string // loopback only; empty: no profiles

	// HTTPHosts are the names by which HTTP callers reach this node, besides localhost, IP addresses and the names in
	// HTTPAddr and AdvertiseHTTPAddr.
	HTTPHosts []string

	// WebhookAllow are prefixes of addresses that webhooks may reach although they are refused otherwise, such as
	// 127.0.0.0/8.
	WebhookAllow []string

	// MaxConnections bounds the connections to each of the gRPC and HTTP listeners. MaxConnectionsPerSource bounds those
	// from one address; 0 means half of MaxConnections. Scarce file descriptors lower both.
	MaxConnections, MaxConnectionsPerSource int

	// DiskTimeout is how long one access to the data directory may take. After it, the node takes no part in the cluster
	// until the access returns.
	DiskTimeout time.Duration

	// InitialCluster maps the id of every node that the cluster starts with to its Raft address. It is ignored once the
	// data directory has data.
	InitialCluster map[string]string

	// Join are gRPC addresses of a running cluster. If there are any, a node without data waits until it is added there,
	// and InitialCluster is ignored.
	Join []string
	// AutoJoin has this node, while it leads, add the nodes that ask to join.
	AutoJoin bool

	// ClusterSecret is the source of the secret by which the nodes authenticate to each other.
	ClusterSecret secret.Source
	// MasterKey is the source of the keys that seal the secrets of users, and from which access keys are derived.
	MasterKey secret.Source

	TLS TLS
	// Reload makes the node read the files of TLS again at once; nil: when they change.
	Reload <-chan os.Signal
	// StopNow ends the stop delay of the pools early, or the wait for the instances of a --dev node; nil: nothing does.
	StopNow <-chan os.Signal

	// AuthEnabled lets callers do only what their tokens and certificates permit. MetricsOpen shows metrics to everyone all the same.
	AuthEnabled, MetricsOpen bool
	// Issuers sign tokens of callers, too.
	Issuers []oidc.Issuer

	// Insecure allows listening beyond loopback without TLS.
	Insecure bool

	Backup     backup.Settings
	Repository Repository

	Audit  audit.Settings
	Limits rpc.Limits
	// OTLPEndpoint is the URL of the collector that gets traces; empty: there are none.
	OTLPEndpoint string

	Providers Providers
	// Dialects has the settings as they were given; DialectConfig adds the default providers.
	Dialects dialects.Config

	// Text has the settings as YAML, without secrets, for diagnostics.
	Text string

	temporary    string // made by PrepareDev and removed when the node ends
	hasOwnEngine bool   // set by AddOwnEngine
}

// DefaultConfig returns the configuration that flags, environment and file change.
func DefaultConfig() Config {
	return Config{
		ClusterName: "main",
		GRPCAddr:    "127.0.0.1:7400",
		HTTPAddr:    "127.0.0.1:7480",
		RaftAddr:    "127.0.0.1:7490",

		MaxConnections: 4096,
		DiskTimeout:    3 * time.Second,
		Backup:         backup.Settings{Interval: time.Hour, Keep: 48},
		Repository:     Repository{Image: defaultResticImage, OutageTimeout: defaultOutageTimeout},
		Audit:          audit.Settings{MaxSizeMiB: 100, Keep: 10},
		TLS:            TLS{ClientCertificates: "off"},
	}
}

// With less than half a second, a busy disk would count as one that hangs.
const (
	minDiskTimeout = 500 * time.Millisecond
	maxDiskTimeout = 60 * time.Second
)

var hostPattern = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_.-]{0,251}[A-Za-z0-9_.])?$`)

// httpHosts returns the names that requests to this node may have as their Host.
func (c *Config) httpHosts() []string {
	hosts := append(slices.Clone(c.HTTPHosts), providers.InternalName)
	for _, address := range []string{c.HTTPAddr, c.AdvertiseHTTPAddr} {
		if host, _, err := net.SplitHostPort(address); err == nil && host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// ParseList reads "name,name".
func ParseList(text string) []string {
	var names []string
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			names = append(names, part)
		}
	}
	return names
}

// Validate returns every mistake in the configuration, one a line, each beginning with its key.
func (c *Config) Validate() error {
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }

	if !autoscaling.ValidID(c.NodeID) {
		wrong("node-id: %q must be %s", c.NodeID, autoscaling.IDSyntax)
	}
	if !autoscaling.ValidID(c.ClusterName) {
		wrong("cluster-name: %q must be %s", c.ClusterName, autoscaling.IDSyntax)
	}
	if c.DataDir == "" && !c.Dev {
		wrong("data-dir: required without --dev")
	}
	for _, listen := range []struct{ key, address string }{
		{"grpc-addr", c.GRPCAddr}, {"http-addr", c.HTTPAddr}, {"raft-addr", c.RaftAddr},
	} {
		if err := checkListen(listen.address, c.Insecure || c.TLS.Enabled()); err != nil {
			wrong("%s: %w", listen.key, err)
		}
	}
	if err := c.checkMasterKey(); err != nil {
		errs = append(errs, err)
	}
	if err := c.checkSecret(); err != nil {
		errs = append(errs, err)
	}
	if _, err := c.loadCertificates(); err != nil {
		errs = append(errs, err)
	}
	c.checkAdvertised(wrong)
	c.checkAuth(wrong)
	c.checkDialects(wrong)
	if err := checkProfiles(c.PprofAddr); err != nil {
		errs = append(errs, err)
	}
	if c.MaxConnections < 1 {
		wrong("max-connections: must be at least 1, not %d", c.MaxConnections)
	}
	if c.MaxConnectionsPerSource < 0 {
		wrong("max-connections-per-source: must be at least 1, or 0 for half of max-connections, not %d", c.MaxConnectionsPerSource)
	}
	if c.DiskTimeout < minDiskTimeout || c.DiskTimeout > maxDiskTimeout {
		wrong("disk-timeout: must be from %s to %s, not %s", minDiskTimeout, maxDiskTimeout, c.DiskTimeout)
	}
	if c.Backup.Interval < backup.MinInterval {
		wrong("backup-interval: must be at least %s, not %s", backup.MinInterval, c.Backup.Interval)
	}
	if c.Backup.Keep < 1 {
		wrong("backup-keep: must be at least 1, not %d", c.Backup.Keep)
	}
	if err := c.checkRepository(); err != nil {
		errs = append(errs, err)
	}
	errs = append(errs, c.checkAudit()...)
	if err := c.checkTraces(); err != nil {
		errs = append(errs, err)
	}
	for _, host := range c.HTTPHosts {
		if !hostPattern.MatchString(host) {
			wrong("http-hosts: %q must be a host name without scheme and port, such as as.example.net", host)
		}
	}
	if _, err := c.webhookAllow(); err != nil {
		errs = append(errs, err)
	}
	errs = append(errs, c.checkInitialCluster()...)
	errs = append(errs, c.Providers.Validate(len(c.InitialCluster)+len(c.Join))...)
	slices.SortStableFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(errs...)
}

func (c *Config) checkAdvertised(wrong func(format string, args ...any)) {
	for _, advertise := range []struct{ key, address string }{
		{"advertise-grpc-addr", c.AdvertiseGRPCAddr}, {"advertise-http-addr", c.AdvertiseHTTPAddr}, {"advertise-raft-addr", c.AdvertiseRaftAddr},
	} {
		if _, _, err := net.SplitHostPort(advertise.address); advertise.address != "" && err != nil {
			wrong("%s: %w", advertise.key, err)
		}
	}
	if len(c.InitialCluster) < 2 && len(c.Join) == 0 && !c.AutoJoin {
		return
	}
	// Followers pass calls on to the address that the leader publishes.
	published := cmp.Or(c.AdvertiseGRPCAddr, c.GRPCAddr)
	if host, _, err := net.SplitHostPort(published); err == nil && (host == "" || net.ParseIP(host).IsUnspecified()) {
		wrong("advertise-grpc-addr: required, because other nodes cannot connect to %s", published)
	}
}

func (c *Config) checkAuth(wrong func(format string, args ...any)) {
	if c.AuthEnabled && c.DataDir == "" {
		wrong("auth-enabled: needs data-dir, where the secret for the first token is written")
	}
	if c.AuthEnabled && !c.TLS.Enabled() && len(c.InitialCluster) > 1 {
		wrong("auth-enabled: a cluster of several nodes needs tls, by which the nodes recognize each other")
	}
	if err := c.checkIssuers(); err != nil {
		wrong("auth.oidc: %w", err)
	}
}

// checkAudit returns the mistakes in the settings of the audit log and of the limits of callers.
func (c *Config) checkAudit() (errs []error) {
	for _, setting := range []struct {
		key          string
		value, least int
	}{
		{"audit-max-size-mib", c.Audit.MaxSizeMiB, 1}, {"audit-keep", c.Audit.Keep, 1},
		{"limits-requests-per-second", c.Limits.RequestsPerSecond, 0}, {"limits-burst", c.Limits.Burst, 0},
	} {
		if setting.value < setting.least {
			errs = append(errs, fmt.Errorf("%s: must be at least %d, not %d", setting.key, setting.least, setting.value))
		}
	}
	if c.Audit.Required && c.Audit.File == "" {
		errs = append(errs, errors.New("audit-required: needs audit-file"))
	}
	return errs
}

func (c *Config) checkInitialCluster() (errs []error) {
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf("initial-cluster: "+format, args...)) }
	for id, address := range c.InitialCluster {
		if !autoscaling.ValidID(id) {
			wrong("the node id %q must be %s", id, autoscaling.IDSyntax)
		}
		if _, _, err := net.SplitHostPort(address); err != nil {
			wrong("%s: %w", id, err)
		}
	}
	for _, address := range c.Join {
		if _, _, err := net.SplitHostPort(address); err != nil {
			errs = append(errs, fmt.Errorf("join: %w", err))
		}
	}
	switch {
	case c.Dev && len(c.Join) > 0:
		errs = append(errs, errors.New("join: not possible with --dev"))
	case len(c.Join) > 0:
		return errs
	case c.Dev && len(c.InitialCluster) > 1:
		wrong("must have one node with --dev")
	case len(c.InitialCluster) > 0 && c.InitialCluster[c.NodeID] == "":
		wrong("must include this node, %s", c.NodeID)
	case len(c.InitialCluster) == 0 && !c.Dev:
		wrong("required, such as %s=%s; or join, to join a running cluster", cmp.Or(c.NodeID, "n1"), c.RaftAddr)
	}
	return errs
}

// checkListen refuses invalid addresses, and those beyond loopback unless that is allowed.
func checkListen(address string, beyond bool) error {
	if _, _, err := net.SplitHostPort(address); err != nil {
		return err
	}
	if !beyond && !isLoopback(address) {
		return fmt.Errorf("%s is not a loopback address: without TLS the server listens beyond loopback only with --insecure", address)
	}
	return nil
}

func (c *Config) initialAddresses() []string {
	return slices.Sorted(maps.Values(c.InitialCluster))
}

// ParseInitialCluster reads "n1=host:port,n2=host:port".
func ParseInitialCluster(text string) (map[string]string, error) {
	nodes := map[string]string{}
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		id, address, ok := strings.Cut(part, "=")
		if !ok {
			return nil, fmt.Errorf("initial-cluster: %q must be ID=HOST:PORT", part)
		}
		if nodes[id] != "" {
			return nil, fmt.Errorf("initial-cluster: node %s is given twice", id)
		}
		nodes[id] = address
	}
	return nodes, nil
}
