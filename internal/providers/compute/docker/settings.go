package docker

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "docker". The instances are containers of Docker Engines, version 20.10
// or later. Each engine is a host.
//
//	containers: {type: docker, hosts: {h1: {zone: a, endpoint: "unix:///var/run/docker.sock"}}}
type Settings struct {
	// Engines by the name of the host. `asctl host add` adds others while the nodes run.
	Hosts map[string]Host `json:"hosts"`
	// Network that the containers join on each host. Their address in it is the instance's, unless the host
	// has an `address`.
	Network string `json:"network"`
	// When an image is pulled: `missing` (if the host does not have it, and for each new version of a configuration if
	// the host's image came from a registry), `always` (for each launch) or `never`.
	Pull string `json:"pull"`
	// Credentials for registries, by domain, such as `registry.example.com:5000` or `docker.io`: the file or the
	// environment variable with `USER:PASSWORD`.
	Registries map[string]secret.Source `json:"-" yaml:"registries"`
	// Image of the containers that forward connections to service names. It needs HAProxy 2.6 or later and BusyBox.
	// Not set: `haproxy:3.2-alpine`.
	RelayImage string `json:"relay-image,omitempty"`
	// IPv4 range from which each namespace with service names gets a /24 on each host. Containers cannot reach other
	// machines in these subnets. Not set: `10.213.0.0/16`.
	ServiceSubnet string `json:"service-subnet,omitempty"`
	// Lets only the nodes, the hosts and its own namespace connect to an instance. `{}` turns it on. Each host needs an
	// `address`, nftables and `relay-image`. Not set: all that reach a host can connect.
	PrivatePorts *PrivatePorts `json:"private-ports,omitempty"`
	// Containers that callers may attach, besides those that were released in their namespace. Not set: no others.
	Attach providers.Attachable `json:"attach,omitzero"`
	// Number of containers that each engine creates, starts or removes at a time.
	Concurrency int `json:"concurrency"`
	// Time after which instances of an engine that does not respond are replaced on other hosts, unless it shows
	// signs of life.
	HostLostAfter time.Duration `json:"host-lost-after"`
}

// Host is one engine.
type Host struct {
	// Zone of the host. Required.
	Zone string `json:"zone"`
	// Where the engine listens: `unix://PATH` or `tcp://HOST:PORT`. Required.
	Endpoint string `json:"-" yaml:"endpoint"`
	// IP address of the host that the nodes and load balancers reach. The ports of new containers are published there,
	// and it is the address of their instances. Not set: instances have the addresses of their containers.
	Address string `json:"address,omitempty"`
	// Certificates for `tcp`. Without them, every program that reaches the port controls the host.
	TLS secret.ClientFiles `json:"-" yaml:"tls"`
	// Number of instances. 0: no limit.
	Instances int64 `json:"instances,omitempty"`
}

const (
	pullMissing = "missing"
	pullAlways  = "always"
	pullNever   = "never"
)

// SetDefaults leaves these out, so that the digest of the settings is that of nodes which do not know them.
const (
	defaultRelayImage = "haproxy:3.2-alpine"
	// defaultServiceSubnet is outside Docker's pools, and the default ranges of clouds, VPNs and Kubernetes.
	defaultServiceSubnet = "10.213.0.0/16"
)

func (s *Settings) relayImage() string { return cmp.Or(s.RelayImage, defaultRelayImage) }

// serviceSubnet returns the zero value unless the setting is valid.
func (s *Settings) serviceSubnet() netip.Prefix {
	p, err := netip.ParsePrefix(cmp.Or(s.ServiceSubnet, defaultServiceSubnet))
	hasValidSize := p.Bits() >= 8 && p.Bits() <= serviceNetworkBits
	if err != nil || !hasValidSize || !p.Addr().Is4() || !p.Addr().IsGlobalUnicast() || p != p.Masked() {
		return netip.Prefix{}
	}
	return p
}

// SetDefaults implements the defaults of providers.Settings.
func (s *Settings) SetDefaults() {
	s.Network, s.Pull, s.Concurrency, s.HostLostAfter = "bridge", pullMissing, 8, providers.DefaultHostLostAfter
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	endpoints, addresses := map[string]string{}, map[netip.Addr]string{}
	for _, id := range slices.Sorted(maps.Keys(s.Hosts)) {
		h := s.Hosts[id]
		if !autoscaling.ValidID(id) {
			errs = append(errs, fmt.Errorf("hosts.%s: the id must be %s", id, autoscaling.IDSyntax))
		}
		for _, err := range h.validate() {
			errs = append(errs, fmt.Errorf("hosts.%s.%w", id, err))
		}
		if other, taken := endpoints[h.Endpoint]; taken {
			errs = append(errs, fmt.Errorf("hosts.%s.endpoint: %q is already that of host %s", id, h.Endpoint, other))
		}
		endpoints[h.Endpoint] = id
		if other, taken := addresses[h.address()]; taken && h.address().IsValid() {
			errs = append(errs, fmt.Errorf("hosts.%s.address: %q is already that of host %s", id, h.Address, other))
		}
		addresses[h.address()] = id
	}
	if s.Network == "" {
		errs = append(errs, errors.New("network: required"))
	}
	if !slices.Contains([]string{pullMissing, pullAlways, pullNever}, s.Pull) {
		errs = append(errs, fmt.Errorf("pull: %q must be missing, always or never", s.Pull))
	}
	for _, domain := range slices.Sorted(maps.Keys(s.Registries)) {
		if err := s.Registries[domain].Validate(); err != nil {
			errs = append(errs, fmt.Errorf("registries.%s: %w", domain, err))
		}
	}
	if _, err := reference.ParseNormalizedNamed(s.relayImage()); err != nil {
		errs = append(errs, fmt.Errorf("relay-image: %q must be [REGISTRY/]NAME[:TAG][@DIGEST]", s.RelayImage))
	}
	if !s.serviceSubnet().IsValid() {
		errs = append(errs, fmt.Errorf("service-subnet: %q must be an IPv4 network from /8 to /24, such as %s",
			s.ServiceSubnet, defaultServiceSubnet))
	}
	_, notNetworks := s.PrivatePorts.networks()
	errs = slices.Concat(errs, notNetworks, s.Attach.Validate())
	if s.Concurrency < 1 {
		errs = append(errs, fmt.Errorf("concurrency: %d must be at least 1", s.Concurrency))
	}
	if s.HostLostAfter < time.Second {
		errs = append(errs, fmt.Errorf("host-lost-after: %s must be at least 1s", s.HostLostAfter))
	}
	return errs
}

func (h Host) validate() (errs []error) {
	if h.Zone == "" {
		errs = append(errs, errors.New("zone: required"))
	}
	endpoint, err := client.ParseHostURL(h.Endpoint)
	if err != nil || endpoint.Scheme != "unix" && endpoint.Scheme != "tcp" {
		errs = append(errs, fmt.Errorf("endpoint: %q must be unix://PATH or tcp://HOST:PORT", h.Endpoint))
	}
	if h.Address != "" && !h.address().IsValid() {
		errs = append(errs, fmt.Errorf("address: %q must be one IP address of the host, such as 10.0.0.11", h.Address))
	}
	if h.TLS != (secret.ClientFiles{}) && !h.TLS.Complete() {
		errs = append(errs, errors.New("tls: ca-file, cert-file and key-file are required together"))
	}
	if h.Instances < 0 {
		errs = append(errs, fmt.Errorf("instances: %d must not be negative", h.Instances))
	}
	return errs
}

// address returns the zero value unless Address is one that a host can have and others can use.
func (h Host) address() netip.Addr {
	a, err := netip.ParseAddr(h.Address)
	if a = a.Unmap(); err != nil || a.Zone() != "" || !a.IsGlobalUnicast() && !a.IsLoopback() {
		return netip.Addr{}
	}
	return a
}

// Open implements providers.Settings. It connects to no engine.
func (s *Settings) Open(d providers.Dependencies) (providers.Compute, error) {
	p := &Provider{engines: map[string]*engine{}, lostAfter: s.HostLostAfter}
	p.added = addedEngines{Dependencies: d, settings: s}
	for id, h := range s.Hosts {
		e, err := newEngine(id, h, s)
		if err != nil {
			return nil, fmt.Errorf("hosts.%s: %w", id, err)
		}
		e.node, p.engines[id] = d, e
	}
	return p, nil
}
