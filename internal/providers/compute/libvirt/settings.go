package libvirt

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "libvirt". The instances are virtual machines of libvirt 6 or later. Each
// libvirt daemon is a host.
//
//	vms: {type: libvirt, hosts: {v1: {zone: a, uri: "qemu:///system"}}, network: {bridge: br0}}
type Settings struct {
	// Libvirt daemons by the name of the host. Required.
	Hosts map[string]Host `json:"hosts"`
	// How the processor is virtualized: `kvm`, `qemu` (emulated, many times slower) or `auto` (`kvm` if the host has it).
	Virt string `json:"virt"`
	// Network of the virtual machines.
	Network Network `json:"network"`
	// Storage pool on each host, with files, that has the images and gets the disks.
	Pool string `json:"pool"`
	// How a virtual machine gets its user data: `nocloud` (a disk that cloud-init reads) or `fw-cfg` (for Ignition).
	UserData string `json:"user-data"`
	// Virtual machines that callers may attach, besides those that were released in their namespace. Not set: no others.
	Attach providers.Attachable `json:"attach,omitzero"`
	// Number of virtual machines that each host creates, starts or removes at a time.
	Concurrency int `json:"concurrency"`
	// Time after which instances of a host that does not respond are replaced on others, unless it shows signs of life.
	HostLostAfter time.Duration `json:"host-lost-after"`
}

// Host is one libvirt daemon.
type Host struct {
	// Zone of the host. Required.
	Zone string `json:"zone"`
	// Connection URI, such as `qemu:///system`, `qemu+unix:///system?socket=PATH` or `qemu+tls://HOST/system`. Required.
	URI string `json:"-" yaml:"uri"`
	// Certificates for `tls`.
	TLS secret.ClientFiles `json:"-" yaml:"tls"`
	// Number of instances. 0: no limit.
	Instances int64 `json:"instances,omitempty"`
	// Static addresses, which virtual machines learn from cloud-init. Without them, they ask a DHCP server.
	Addresses Addresses `json:"addresses,omitzero"`
}

// Addresses are the static addresses of a host's virtual machines.
type Addresses struct {
	// IPv4 network whose addresses the virtual machines of this host get, and nothing else uses.
	Pool netip.Prefix `json:"pool"`
	// Router, with the length of the network's prefix, such as `10.0.0.1/16`. Required with `pool`.
	Gateway netip.Prefix `json:"gateway"`
	// Name servers.
	DNS []string `json:"dns,omitempty"`
}

// Network is a network that exists on each host.
type Network struct {
	// Network of libvirt. Its DHCP server assigns the addresses.
	Libvirt string `json:"libvirt,omitempty"`
	// Bridge of the host.
	Bridge string `json:"bridge,omitempty"`
}

const (
	virtAuto = "auto"

	userDataNoCloud = "nocloud"
	userDataFwCfg   = "fw-cfg"
)

// SetDefaults implements the defaults of providers.Settings.
func (s *Settings) SetDefaults() {
	s.Virt, s.Pool, s.UserData, s.Concurrency = virtAuto, "default", userDataNoCloud, 4
	s.HostLostAfter = providers.DefaultHostLostAfter
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if len(s.Hosts) == 0 {
		errs = append(errs, errors.New("hosts: required"))
	}
	addresses := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(s.Hosts)) {
		if !autoscaling.ValidID(id) {
			errs = append(errs, fmt.Errorf("hosts.%s: the id must be %s", id, autoscaling.IDSyntax))
		}
		e, mistakes := s.Hosts[id].validate()
		for _, err := range mistakes {
			errs = append(errs, fmt.Errorf("hosts.%s.%w", id, err))
		}
		if other, taken := addresses[e.address]; taken && e.address != "" {
			errs = append(errs, fmt.Errorf("hosts.%s.uri: %s is already that of host %s", id, e.address, other))
		}
		addresses[e.address] = id
		errs = append(errs, s.checkPool(id)...)
	}
	if (s.Network.Bridge == "") == (s.Network.Libvirt == "") {
		errs = append(errs, errors.New("network: either bridge or libvirt is required"))
	}
	if !slices.Contains([]string{virtAuto, "kvm", "qemu"}, s.Virt) {
		errs = append(errs, fmt.Errorf("virt: %q must be auto, kvm or qemu", s.Virt))
	}
	if s.Pool == "" {
		errs = append(errs, errors.New("pool: required"))
	}
	if !slices.Contains([]string{userDataNoCloud, userDataFwCfg}, s.UserData) {
		errs = append(errs, fmt.Errorf("user-data: %q must be nocloud or fw-cfg", s.UserData))
	}
	if s.HostLostAfter < time.Second {
		errs = append(errs, fmt.Errorf("host-lost-after: %s must be at least 1s", s.HostLostAfter))
	}
	errs = append(errs, s.Attach.Validate()...)
	if s.Concurrency < 1 {
		errs = append(errs, fmt.Errorf("concurrency: %d must be at least 1", s.Concurrency))
	}
	return errs
}

func (h Host) validate() (e endpoint, errs []error) {
	if h.Zone == "" {
		errs = append(errs, errors.New("zone: required"))
	}
	e, err := parseURI(h.URI)
	if err != nil {
		errs = append(errs, fmt.Errorf("uri: %q: %w", h.URI, err))
	}
	if !h.TLS.Complete() && (h.TLS != (secret.ClientFiles{}) || e.transport == "tls") {
		errs = append(errs, errors.New("tls: ca-file, cert-file and key-file are required together"))
	}
	if h.Instances < 0 {
		errs = append(errs, fmt.Errorf("instances: %d must not be negative", h.Instances))
	}
	return e, errs
}

// Open implements providers.Settings. It connects to no host.
func (s *Settings) Open(providers.Dependencies) (providers.Compute, error) {
	p := &Provider{hosts: map[string]*host{}}
	for id, settings := range s.Hosts {
		e, err := parseURI(settings.URI)
		if err != nil {
			return nil, fmt.Errorf("hosts.%s.uri: %w", id, err)
		}
		p.hosts[id] = &host{
			id: id, Host: settings, endpoint: e, settings: s,
			changes: make(providers.Semaphore, s.Concurrency), domains: map[string]*domain{}, addresses: map[string][]string{},
		}
	}
	return p, nil
}
