// Package config reads the flags, the environment and the configuration file of asserver.
//
// The flags are the one list of keys. Each is also a key of the file and a variable of the environment: grpc-addr is
// --grpc-addr and ASSERVER_GRPC_ADDR. A flag wins over the environment, the environment over the file.
package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"
	"golang.org/x/term"

	"github.com/asctl/as/internal/server"
	"github.com/asctl/as/internal/sys/units"
	"github.com/asctl/as/internal/trust/secret"
)

// Config is what asserver was told. Load completes it.
type Config struct {
	Server server.Config
	File   string // the configuration file; may be empty

	docker              bool
	logLevel, logFormat string
	providers, dialects *yaml.Node // as in the file
	unread              error      // what the file has beyond its first document
	// Load parses these into Server.
	httpHosts, webhookAllow, initialCluster, join, clusterSecret, masterKey string
	backupCredentials, backupPassword                                       string
}

// Register defines the flags, which set the fields of c.
func (c *Config) Register(flags *pflag.FlagSet) {
	c.Server = server.DefaultConfig()
	s := &c.Server
	flags.StringVar(&c.File, "config", "", "read the configuration from `file`")
	flags.BoolVar(&s.Dev, "dev", false, "run one node on loopback with providers to try, in memory unless data-dir is set")
	flags.BoolVar(&c.docker, "docker", false, "with dev, also run containers and Compose files on this computer's Docker Engine")
	flags.StringVar(&s.NodeID, "node-id", "", "name this node `id`, which is unique in the cluster")
	flags.StringVar(&s.DataDir, "data-dir", "", "keep the replicated log and state in `directory`")
	flags.StringVar(&s.GRPCAddr, "grpc-addr", s.GRPCAddr, "serve gRPC on `host:port`")
	flags.StringVar(&s.HTTPAddr, "http-addr", s.HTTPAddr, "serve REST on `host:port`")
	flags.StringVar(&s.RaftAddr, "raft-addr", s.RaftAddr, "serve the other nodes on `host:port`")
	flags.StringVar(&s.AdvertiseGRPCAddr, "advertise-grpc-addr", "", "tell others to reach gRPC at `host:port` (default grpc-addr; required if that names no host)")
	flags.StringVar(&s.AdvertiseHTTPAddr, "advertise-http-addr", "", "tell others to reach REST at `host:port` (default http-addr)")
	flags.StringVar(&s.AdvertiseRaftAddr, "advertise-raft-addr", "", "tell the other nodes to reach this one at `host:port` (default this node's address in initial-cluster, else raft-addr)")
	flags.StringVar(&s.PprofAddr, "pprof-addr", "", "serve Go's profiles on `host:port`, a loopback address")
	flags.StringVar(&c.httpHosts, "http-hosts", "",
		"accept REST requests to these host `names`, separated by commas; IP addresses, localhost and the names in http-addr and advertise-http-addr are always accepted")
	flags.StringVar(&c.webhookAllow, "webhook-allow", "",
		"let webhooks reach the addresses in these `prefixes`, separated by commas, although they are refused otherwise, such as 127.0.0.0/8")
	flags.IntVar(&s.MaxConnections, "max-connections", s.MaxConnections,
		"accept this `number` of connections to each of gRPC and REST, or fewer where file descriptors are scarce")
	flags.IntVar(&s.MaxConnectionsPerSource, "max-connections-per-source", 0,
		"accept this `number` of connections from one IP address (default half of max-connections)")
	flags.DurationVar(&s.DiskTimeout, "disk-timeout", s.DiskTimeout,
		"stop taking part in the cluster when one access to data-dir takes longer than `duration`, from 500ms to 60s, until the access returns")
	flags.StringVar(&s.Backup.Directory, "backup-directory", "",
		"write backups of the state to `directory`")
	flags.DurationVar(&s.Backup.Interval, "backup-interval", s.Backup.Interval, "write a backup every `duration`, at least 1m")
	flags.IntVar(&s.Backup.Keep, "backup-keep", s.Backup.Keep, "keep this `number` of backups, the newest ones")
	c.registerRepository(flags)
	flags.StringVar(&s.Audit.File, "audit-file", "", "record changes and denied calls in `file`, one a line")
	flags.BoolVar(&s.Audit.Required, "audit-required", false, "refuse changes that cannot be recorded in audit-file")
	flags.IntVar(&s.Audit.MaxSizeMiB, "audit-max-size-mib", s.Audit.MaxSizeMiB, "begin another audit-file after this `number` of MiB")
	flags.IntVar(&s.Audit.Keep, "audit-keep", s.Audit.Keep, "keep this `number` of earlier audit files")
	flags.IntVar(&s.Limits.RequestsPerSecond, "limits-requests-per-second", 0, "accept this `number` of requests a second from each caller (default no limit)")
	flags.IntVar(&s.Limits.Burst, "limits-burst", 0, "accept this `number` of requests at once from each caller (default limits-requests-per-second)")
	flags.StringVar(&s.OTLPEndpoint, "otlp-endpoint", "",
		"send traces to the OpenTelemetry collector at `url`, http://host:port or https://host:port, over OTLP/gRPC")
	flags.StringVar(&c.initialCluster, "initial-cluster", "",
		"found the cluster with these `nodes`, as n1=host:port,n2=host:port with their Raft addresses; ignored once the node has data")
	flags.StringVar(&c.join, "join", "",
		"join the running cluster that serves gRPC at these `addresses`, separated by commas, instead of founding one; ignored once the node has data")
	flags.BoolVar(&s.AutoJoin, "auto-join", false, "while this node leads, add nodes that ask to join, without \"asctl cluster add-node\"")
	flags.StringVar(&s.ClusterName, "cluster-name", s.ClusterName, "use `name` in every ARI of the cluster; fixed at the first start")
	flags.StringVar(&c.clusterSecret, "cluster-secret", "",
		"read the secrets that the nodes share from `source`, file:PATH or env:NAME, one a line; a node presents the first and accepts all")
	flags.StringVar(&c.masterKey, "master-key", "",
		"read the keys that seal secrets from `source`, file:PATH or env:NAME, one a line; all open, and the first that most voters have seals")
	flags.StringVar(&s.TLS.Files.Certificate, "tls-cert-file", "",
		"prove with the certificate in `file` which node this is, to the other nodes and to callers of gRPC and REST")
	flags.StringVar(&s.TLS.Files.Key, "tls-key-file", "", "read the certificate's key from `file`, which only its owner and group may read")
	flags.StringVar(&s.TLS.Files.Authority, "tls-ca-file", "",
		"accept certificates of nodes and clients that an authority in `file` has signed")
	flags.StringVar(&s.TLS.ClientCertificates, "tls-client-certificates", s.TLS.ClientCertificates,
		"ask callers for a certificate by this `policy`: off, optional or required")
	flags.BoolVar(&s.AuthEnabled, "auth-enabled", false,
		"let callers do only what their tokens and certificates permit (default true with tls)")
	flags.BoolVar(&s.MetricsOpen, "metrics-open", false, "with auth-enabled, show metrics and the API's description to everyone")
	flags.BoolVar(&s.Insecure, "insecure", false, "listen beyond loopback without TLS")
	flags.StringVar(&c.logLevel, "log-level", "info", "log from `level` on: trace, debug, info, warn or error")
	flags.StringVar(&c.logFormat, "log-format", "text", "log in `format`: text or json")
	flags.VisitAll(units.AcceptDays)
}

func (c *Config) registerRepository(flags *pflag.FlagSet) {
	s := &c.Server
	flags.StringVar(&s.Repository.Location, "backup-repository", "",
		"save volumes and the state in the restic repository at `location`, such as s3:https://s3.example.com/bucket")
	flags.StringVar(&c.backupCredentials, "backup-credentials", "",
		"read restic's variables for backup-repository from `source`, file:PATH or env:NAME, as lines of NAME=VALUE")
	flags.StringVar(&c.backupPassword, "backup-password", "",
		"read the password that encrypts backup-repository from `source`, file:PATH or env:NAME")
	flags.StringVar(&s.Repository.Options, "backup-options", "",
		"give restic these extended `options`, separated by commas, such as s3.bucket-lookup=dns")
	flags.DurationVar(&s.Repository.OutageTimeout, "backup-outage-timeout", s.Repository.OutageTimeout,
		"let a backup or a restore wait for `duration`, at most 8m, when backup-repository is busy or stops responding")
	flags.StringVar(&s.Repository.Image, "backup-restic-image", s.Repository.Image,
		"run restic on the hosts from this `image`, which also needs a shell")
}

// OnlyFlag reports whether a flag is not a key of the file.
func OnlyFlag(name string) bool { return name == "config" || name == "help" }

// Variable returns the name of the environment's variable for a key.
func Variable(key string) string {
	return "ASSERVER_" + strings.ToUpper(strings.ReplaceAll(key, "-", "_"))
}

// Load sets what no flag has set from the environment, then from the file, and validates the whole.
func (c *Config) Load(flags *pflag.FlagSet) error {
	if file, ok := os.LookupEnv(Variable("config")); ok && !flags.Changed("config") {
		c.File = file
	}
	if err := readEnvironment(flags); err != nil {
		return err
	}
	if c.File != "" {
		if err := c.readFile(flags); err != nil {
			return err
		}
	}
	if !flags.Changed("auth-enabled") {
		c.Server.AuthEnabled = c.Server.TLS.Enabled()
	}
	nodes, err := server.ParseInitialCluster(c.initialCluster)
	if err != nil {
		return err
	}
	c.Server.InitialCluster = nodes
	c.Server.HTTPHosts = server.ParseList(c.httpHosts)
	c.Server.WebhookAllow = server.ParseList(c.webhookAllow)
	c.Server.Join = server.ParseList(c.join)
	if c.Server.ClusterSecret, err = secret.Parse(c.clusterSecret); err != nil {
		return fmt.Errorf("cluster-secret: %w", err)
	}
	if c.Server.MasterKey, err = secret.Parse(c.masterKey); err != nil {
		return fmt.Errorf("master-key: %w", err)
	}
	if c.Server.Repository.Credentials, err = secret.Parse(c.backupCredentials); err != nil {
		return fmt.Errorf("backup-credentials: %w", err)
	}
	if c.Server.Repository.Password, err = secret.Parse(c.backupPassword); err != nil {
		return fmt.Errorf("backup-password: %w", err)
	}
	if c.docker {
		if err := c.Server.AddOwnEngine(cmp.Or(os.Getenv("DOCKER_HOST"), "unix:///var/run/docker.sock")); err != nil {
			return fmt.Errorf("docker: %w", err)
		}
	}
	if c.Server.Dev {
		if err := c.Server.PrepareDev(); err != nil {
			return err
		}
	}
	if c.Server.Text, err = c.describe(flags); err != nil {
		return err
	}
	return c.Server.Validate()
}

func readEnvironment(flags *pflag.FlagSet) error {
	var errs []error
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed || OnlyFlag(f.Name) {
			return
		}
		if value, ok := os.LookupEnv(Variable(f.Name)); ok {
			if err := set(f, value); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", Variable(f.Name), err))
			}
		}
	})
	return errors.Join(errs...)
}

// Mistakes returns what is wrong after Load although a node starts with it.
func (c *Config) Mistakes() []error {
	mistakes := c.Server.Mistakes()
	if c.unread != nil {
		mistakes = append(mistakes, fmt.Errorf("%s: %w", c.File, c.unread))
	}
	return mistakes
}

// UnknownVariables returns the variables of the environment that look like settings but are none: a misspelt name would
// otherwise be ignored without a word.
func (c *Config) UnknownVariables(flags *pflag.FlagSet) []string {
	known := map[string]bool{Variable("config"): true, c.Server.ClusterSecret.Env: true, c.Server.MasterKey.Env: true}
	known[c.Server.Repository.Credentials.Env] = true
	known[c.Server.Repository.Password.Env] = true
	flags.VisitAll(func(f *pflag.Flag) { known[Variable(f.Name)] = true })
	var unknown []string
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, Variable("")) && !known[name] {
			unknown = append(unknown, name)
		}
	}
	return unknown
}

// set sets a flag that the command line does not have.
func set(f *pflag.Flag, value string) error {
	if on, err := units.ParseSwitch(value); err == nil && f.Value.Type() == "bool" {
		value = strconv.FormatBool(on)
	}
	if _, err := strconv.ParseInt(value, 0, 64); err != nil && strings.HasSuffix(f.Name, "-mib") {
		size, err := units.ParseExactSize(value, units.MiB)
		if err != nil {
			return err
		}
		value = strconv.Itoa(int(size))
	}
	if err := f.Value.Set(value); err != nil {
		return fmt.Errorf("%q must be of type %s", value, f.Value.Type())
	}
	f.Changed = true
	return nil
}

// Logger returns a logger that writes to standard error.
func (c *Config) Logger() (hclog.Logger, error) {
	level := hclog.LevelFromString(c.logLevel)
	if level == hclog.NoLevel {
		return nil, fmt.Errorf("log-level: %q must be trace, debug, info, warn or error", c.logLevel)
	}
	if c.logFormat != "text" && c.logFormat != "json" {
		return nil, fmt.Errorf("log-format: %q must be text or json", c.logFormat)
	}
	options := &hclog.LoggerOptions{Name: "asserver", Level: level, JSONFormat: c.logFormat == "json", Output: os.Stderr}
	if c.logFormat == "text" && term.IsTerminal(int(os.Stderr.Fd())) && os.Getenv("NO_COLOR") == "" {
		options.Color, options.ColorHeaderOnly = hclog.AutoColor, true
	}
	return hclog.NewInterceptLogger(options), nil
}
