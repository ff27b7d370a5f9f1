package sim

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// Settings are the keys of a provider of type "sim". It is a simulated cloud, for trying things out and for tests: its
// machines are records, with the delays and failures of a real cloud.
//
//	sim: {type: sim, directory: var/sim, launch-delay: 5s, zone-capacity: {a: 10, b: 10}}
type Settings struct {
	// Time from the start of a machine until it runs.
	LaunchDelay time.Duration `json:"launch-delay,omitempty"`
	// Time from the stop of a machine until it has ended, cut short by the timeout of the stop.
	TerminateDelay time.Duration `json:"terminate-delay,omitempty"`
	// Share of the machines that fail to start, from 0 to 1.
	FailureRate float64 `json:"failure-rate,omitempty"`
	// Number of machines that each zone holds. Zones that are not listed are unlimited.
	ZoneCapacity map[string]int `json:"zone-capacity,omitempty"`
	// Hosts by id. With hosts, the service decides on which one each machine runs, and zones without hosts hold no machines.
	Hosts map[string]HostSettings `json:"hosts,omitempty"`
	// Time without a response after which the instances of a host are replaced on others. 0: 5 minutes.
	HostLostAfter time.Duration `json:"host-lost-after,omitempty"`
	// Number that selects the machines that fail to start.
	Seed uint64 `json:"seed,omitempty"`
	// Machines that exist from the beginning and can be attached, as `id` or `id@zone`.
	Machines []string `json:"machines,omitempty"`
	// Directory of the machines' records, shared by the nodes. Required with several nodes; without it the machines end
	// with the node.
	Directory string `json:"-" yaml:"directory,path"`

	// These are not keys of the file.
	MinUptime   time.Duration `json:"-"` // how long a machine has to run before it may serve
	AddressPool netip.Prefix  `json:"-"` // of the machines; zero: 10.128.0.0/9
	RateLimit   float64       `json:"-"` // calls per second of this process; 0: unlimited
	Store       string        `json:"-"` // the name of a new store; empty: random
}

// HostSettings are the zone and the capacity of one host.
type HostSettings struct {
	// Zone of the host. Required.
	Zone string `json:"zone"`
	// Thousandths of a core. 0: no limit.
	CPUMillis int64 `json:"cpu-millis,omitempty"`
	// Memory in MiB. 0: no limit.
	MemoryMiB int64 `json:"memory-mib,omitempty"`
	// Number of machines. 0: no limit.
	Instances int64 `json:"instances,omitempty"`
}

var defaultPool = netip.MustParsePrefix("10.128.0.0/9")

// SetDefaults implements the defaults of providers.Settings.
func (s *Settings) SetDefaults() { s.Seed, s.MinUptime = 1, time.Second }

// Validate implements providers.Settings.
func (s *Settings) Validate(nodes int) (errs []error) {
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if s.LaunchDelay < 0 {
		wrong("launch-delay: %s must not be negative", s.LaunchDelay)
	}
	if s.HostLostAfter < 0 {
		wrong("host-lost-after: %s must not be negative", s.HostLostAfter)
	}
	if s.TerminateDelay < 0 {
		wrong("terminate-delay: %s must not be negative", s.TerminateDelay)
	}
	if !(s.FailureRate >= 0 && s.FailureRate <= 1) { // NaN is wrong, too
		wrong("failure-rate: %v must be from 0 to 1", s.FailureRate)
	}
	if !(s.RateLimit >= 0) {
		wrong("rate-limit: %v must not be negative", s.RateLimit)
	}
	for _, zone := range slices.Sorted(maps.Keys(s.ZoneCapacity)) {
		if s.ZoneCapacity[zone] < 0 {
			wrong("zone-capacity.%s: %d must not be negative", zone, s.ZoneCapacity[zone])
		}
	}
	for _, id := range slices.Sorted(maps.Keys(s.Hosts)) {
		switch h := s.Hosts[id]; {
		case !autoscaling.ValidID(id):
			wrong("hosts.%s: the id must be %s", id, autoscaling.IDSyntax)
		case h.Zone == "":
			wrong("hosts.%s.zone: required", id)
		case h.CPUMillis < 0 || h.MemoryMiB < 0 || h.Instances < 0:
			wrong("hosts.%s: a capacity must not be negative", id)
		}
	}
	for _, text := range s.Machines {
		if err := checkOutside(text); err != nil {
			wrong("machines: %w", err)
		}
	}
	if s.AddressPool.IsValid() && !newAddressPool(s.AddressPool).hasRoom() {
		wrong("address-pool: %s has no usable address", s.AddressPool)
	}
	if s.Directory == "" && nodes > 1 {
		errs = append(errs, errors.New("directory: required with several nodes, because the machines would end with the leader"))
	}
	return errs
}

// Open implements providers.Settings.
func (s *Settings) Open(node providers.Dependencies) (providers.Compute, error) {
	c, err := NewCloud(*s)
	if err == nil {
		c.node = node
	}
	return c, err
}
