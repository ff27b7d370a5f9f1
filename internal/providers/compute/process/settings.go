package process

import (
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/asctl/as/internal/providers"
)

// Settings are the keys of a provider of type "process". The instances are processes on the
// node's host. Each has an address, a directory and a log of its own, and outlives asserver.
//
//	local: {type: process, directory: var/instances, address-pool: 127.77.0.0/16}
type Settings struct {
	// Directory of the instances, shared by the nodes of a host. Required.
	Directory string `json:"-" yaml:"directory,path"`
	// IPv4 network that the instances get their addresses from.
	AddressPool netip.Prefix `json:"address-pool"`
	// User that the instances run as, without privileges: `user` or `user:group`. Empty: the user of asserver.
	RunAs string `json:"run-as,omitempty"`
	// Whether `cpu_millis` and `memory_mib` of a configuration are limits, kept by control groups: `auto` (where asserver
	// can make control groups), `required` (or it does not start) or `off`. Empty: `auto`.
	Cgroups string `json:"cgroups,omitempty"`
	// Patterns of the files that instances may execute, such as `/usr/bin/*`; `*` matches no slash. Empty: any file.
	AllowedCommands []string `json:"allowed-commands,omitempty"`
	// Whether callers whose grants are limited to groups are refused any change of what instances run: of the command,
	// its arguments and its environment. They cannot run jobs either.
	LockCommands bool `json:"lock-commands,omitempty"`
}

// SetDefaults implements the defaults of providers.Settings.
func (s *Settings) SetDefaults() { s.AddressPool = netip.MustParsePrefix("127.77.0.0/16") }

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if s.Directory == "" {
		errs = append(errs, errors.New("directory: required"))
	}
	if !s.AddressPool.Addr().Is4() {
		errs = append(errs, fmt.Errorf("address-pool: %s must be an IPv4 network, such as 127.77.0.0/16", s.AddressPool))
	}
	if !slices.Contains([]string{"", cgroupsAuto, cgroupsRequired, cgroupsOff}, s.Cgroups) {
		errs = append(errs, fmt.Errorf("cgroups: %q must be auto, required or off", s.Cgroups))
	}
	for _, pattern := range s.AllowedCommands {
		if _, err := filepath.Match(pattern, ""); err != nil || !filepath.IsAbs(pattern) {
			errs = append(errs, fmt.Errorf("allowed-commands: %q must be an absolute path or a pattern of one, such as /usr/bin/*", pattern))
		}
	}
	return errs
}

// Open implements providers.Settings.
func (s *Settings) Open(d providers.Dependencies) (providers.Compute, error) {
	p, err := New(s, d.Logger)
	if err != nil {
		return nil, err
	}
	p.unseal = d.OpenSecret
	return p, nil
}
