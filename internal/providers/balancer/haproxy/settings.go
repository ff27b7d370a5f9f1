package haproxy

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// Settings are the keys of a provider of type "haproxy". It adds the instances as servers to backends of running
// HAProxy processes, version 2.6 or later. HAProxy checks them and sends no traffic to a server that has not passed a
// check.
//
//	edge: {type: haproxy, sockets: ["unix:/run/haproxy/admin.sock"], pools: {web: {backend: be_web, slow-start: 10s}}}
type Settings struct {
	// Sockets of the runtime API, one for each HAProxy process: `unix:PATH` or `tcp:HOST:PORT`. They must have the level
	// admin. Required.
	Sockets []string `json:"-" yaml:"sockets"`
	// Sockets of the master CLI (HAProxy's option `-S`), one for each of `sockets` and in their order. They show the
	// requests that still run in a process from before a reload.
	MasterSockets []string `json:"-" yaml:"master-sockets"`
	// Absolute paths of HAProxy's configuration files, or of copies, from which `default-server` is read. Without them, a
	// process with a Unix socket is asked for its files.
	ConfigFiles []string `json:"-" yaml:"config-files"`
	// Pools by name. Groups name a pool to receive its traffic.
	Pools map[string]Pool `json:"pools"`
}

// Pool is one pool.
type Pool struct {
	// Backend in the configuration of HAProxy. It belongs to this pool alone. Required.
	Backend string `json:"backend"`
	// Namespaces whose groups may join the pool. Not set: all.
	Namespaces []string `json:"namespaces,omitempty"`
	// Port of the targets if neither the group nor its configuration states one.
	Port int32 `json:"port,omitempty"`
	// Time in which the traffic of a new server grows to its full share.
	SlowStart time.Duration `json:"slow-start,omitempty"`
	// Keywords of HAProxy for each new server, such as `inter 1s fall 3 maxconn 100`. They win over `default-server`,
	// which wins over the default.
	ServerOptions string `json:"server-options,omitempty"`
}

// defaultOptions have a new server checked within half a second. One success puts it into service.
const defaultOptions = "inter 2s fastinter 500ms downinter 1s rise 1 fall 2"

// SetDefaults sets what is empty.
func (p *Pool) SetDefaults() {
	if p.ServerOptions == "" {
		p.ServerOptions = defaultOptions
	}
}

var (
	// haproxyName is the syntax of names in HAProxy. Names become parts of commands.
	haproxyName = regexp.MustCompile(`^[A-Za-z0-9_.:-]+$`)
)

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if len(s.Sockets) == 0 {
		errs = append(errs, errors.New("sockets: required"))
	}
	for _, socket := range s.Sockets {
		if _, _, err := parseSocket(socket); err != nil {
			errs = append(errs, fmt.Errorf("sockets: %w", err))
		}
	}
	if len(s.MasterSockets) > 0 && len(s.MasterSockets) != len(s.Sockets) {
		errs = append(errs, fmt.Errorf("master-sockets: has %d, must have one for each of the %d sockets", len(s.MasterSockets), len(s.Sockets)))
	}
	for _, socket := range s.MasterSockets {
		if _, _, err := parseSocket(socket); err != nil {
			errs = append(errs, fmt.Errorf("master-sockets: %w", err))
		}
	}
	for _, file := range s.ConfigFiles {
		if !filepath.IsAbs(file) {
			errs = append(errs, fmt.Errorf("config-files: %q must be an absolute path", file))
		}
	}
	pools := map[string]string{} // by backend
	for _, name := range slices.Sorted(maps.Keys(s.Pools)) {
		if !autoscaling.ValidID(name) {
			errs = append(errs, fmt.Errorf("pools.%s: the name must be %s", name, autoscaling.IDSyntax))
		}
		p := s.Pools[name]
		for _, err := range p.validate() {
			errs = append(errs, fmt.Errorf("pools.%s.%w", name, err))
		}
		if other, taken := pools[p.Backend]; taken {
			errs = append(errs, fmt.Errorf("pools.%s.backend: %q already belongs to pool %s", name, p.Backend, other))
		}
		pools[p.Backend] = name
	}
	return errs
}

func (p Pool) validate() (errs []error) {
	if !haproxyName.MatchString(p.Backend) {
		errs = append(errs, fmt.Errorf("backend: %q must be the name of a backend", p.Backend))
	}
	if p.Port < 0 || p.Port > 65535 {
		errs = append(errs, fmt.Errorf("port: %d must be from 0 to 65535", p.Port))
	}
	if p.SlowStart < 0 {
		errs = append(errs, fmt.Errorf("slow-start: %s must not be negative", p.SlowStart))
	}
	if strings.ContainsAny(p.ServerOptions, ";\n\r") {
		errs = append(errs, fmt.Errorf("server-options: %q must be keywords and values", p.ServerOptions))
	}
	return errs
}

// parseSocket returns the network and the address of a socket, as net.Dial takes them.
func parseSocket(socket string) (network, address string, err error) {
	network, address, _ = strings.Cut(socket, ":")
	switch network {
	case "unix":
		if filepath.IsAbs(address) {
			return network, address, nil
		}
	case "tcp":
		if _, _, err := net.SplitHostPort(address); err == nil {
			return network, address, nil
		}
	}
	return "", "", fmt.Errorf("%q must be unix:PATH with an absolute path, or tcp:HOST:PORT", socket)
}

// Open implements providers.Settings. It connects to no process yet.
func (s *Settings) Open(d providers.Dependencies) (providers.Balancer, error) {
	b := &Balancer{pools: map[string]*pool{}}
	open := func(socket string) *process {
		network, address, _ := parseSocket(socket) // valid
		return &process{socket: socket, network: network, address: address, log: d.Logger}
	}
	for n, socket := range s.Sockets {
		p := open(socket)
		if n < len(s.MasterSockets) {
			p.master = open(s.MasterSockets[n])
			p.master.isMaster = true
		}
		b.processes = append(b.processes, p)
	}
	for name, config := range s.Pools {
		config.SetDefaults()
		p := &pool{Pool: config, name: name, configFiles: s.ConfigFiles}
		for range b.processes {
			p.copies = append(p.copies, poolCopy{turn: make(chan struct{}, 1)})
		}
		b.pools[name] = p
	}
	return b, nil
}
