// Package process is the compute provider whose machines are processes of this host. An instance is its command, which
// runs in a session of its own, with an address of its own from a pool of loopback addresses.
//
// The package owns one directory, which all nodes on the host share. The directory is the only source of truth: whatever
// is kept in memory can be read from it again. The provider supervises only jobs and single-use instances. No process
// is restarted, and none ends with asserver. DESIGN.md explains how a start happens exactly once
// although its starter may die at any point.
package process

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
)

// Provider makes machines out of processes. It is safe for concurrent use. Several providers, in one or many processes,
// may use the same directory.
type Provider struct {
	paths   paths
	pool    providers.AddressPool
	starter []string // the command of a starter, without its own arguments
	logger  hclog.Logger
	runAs   *account
	allowed []string
	unseal  providers.OpenSecret
	groups  *cgroup.Tree // nil: CPU and memory are not limited
	// unlimited is why not, if the settings do not say so.
	unlimited string
	storeID   string
	bootID    string
	step      func(name string) // a crash point for tests; does nothing otherwise

	children children
	handles  handles
	scans    scans
	cache    cache
	rates    rates
	sweeps   sweepClock
}

var (
	_ providers.Compute          = (*Provider)(nil)
	_ providers.Adopter          = (*Provider)(nil)
	_ providers.HostLister       = (*Provider)(nil)
	_ providers.Parker           = (*Provider)(nil)
	_ providers.UsageReporter    = (*Provider)(nil)
	_ providers.LogReader        = (*Provider)(nil)
	_ providers.EndpointReporter = (*Provider)(nil)
	_ io.Closer                  = (*Provider)(nil)
)

// New opens the directory, or makes it with a new store id. It starts nothing.
func New(s *Settings, logger hclog.Logger) (*Provider, error) {
	runAs, err := parseAccount(s.RunAs)
	if err != nil {
		return nil, fmt.Errorf("process provider: %w", err)
	}
	directory, err := filepath.Abs(s.Directory)
	if err != nil {
		return nil, fmt.Errorf("process provider: %w", err)
	}
	boot, err := readBootID()
	if err != nil {
		return nil, fmt.Errorf("process provider: %w", err)
	}
	if err := probePidfd(); err != nil {
		return nil, fmt.Errorf("process provider: %w", err)
	}
	p := &Provider{
		paths: paths(directory),
		pool:  providers.AddressPool{Prefix: s.AddressPool.Masked()},
		// os.Executable would not do: an upgrade may have replaced the file, and the starter must have the version of its
		// caller.
		starter: []string{"/proc/self/exe", starterArgument},
		logger:  logger,
		runAs:   runAs,
		allowed: s.AllowedCommands,
		bootID:  boot,
		step:    func(string) {},
		handles: newHandles(),
	}
	for _, sub := range []string{"", internalLocks, internalAddresses, internalRemoved, internalLogs, internalTrash} {
		if err := os.MkdirAll(p.paths.internal(sub), 0o700); err != nil {
			return nil, fmt.Errorf("process provider: %w", err)
		}
	}
	if p.storeID, err = openStore(p.paths); err != nil {
		return nil, fmt.Errorf("process provider: %w", err)
	}
	if err := p.openGroups(cmp.Or(s.Cgroups, cgroupsAuto), cgroup.Mount); err != nil {
		return nil, fmt.Errorf("process provider: %w", err)
	}
	return p, nil
}

// Close stops watching the processes that this provider started. The processes continue. A provider is not used after
// Close.
func (p *Provider) Close() error {
	p.children.close()
	p.handles.close()
	return nil
}
