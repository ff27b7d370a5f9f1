package server

import (
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/providers/balancer/builtin"
)

// keyedAddress is a host:port of the configuration with its key.
type keyedAddress struct{ key, address string }

// ListenerError is a mistake that keeps a listener from serving. A node can work with the other mistakes.
type ListenerError struct{ error }

// Mistakes returns what cannot work in a valid configuration. They are not part of Validate, because a node may be
// running with them, and must start again.
func (c *Config) Mistakes() (errs []error) {
	listeners := c.listenAddresses()
	for n, l := range listeners {
		if i := slices.IndexFunc(listeners[:n], func(o keyedAddress) bool { return samePort(l.address, o.address) }); i >= 0 {
			err := fmt.Errorf("%s: %s is taken by %s (%s)", l.key, l.address, listeners[i].key, listeners[i].address)
			errs = append(errs, ListenerError{err})
		}
		if err := checkAddress(l.address); err != nil {
			errs = append(errs, ListenerError{fmt.Errorf("%s: %w", l.key, err)})
		}
	}
	all := []keyedAddress{{"advertise-grpc-addr", c.AdvertiseGRPCAddr},
		{"advertise-http-addr", c.AdvertiseHTTPAddr}, {"advertise-raft-addr", c.AdvertiseRaftAddr}}
	for _, address := range c.initialAddresses() {
		all = append(all, keyedAddress{"initial-cluster", address})
	}
	for _, address := range c.Join {
		all = append(all, keyedAddress{"join", address})
	}
	for _, a := range all {
		if err := checkAddress(a.address); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", a.key, err))
		}
	}
	return slices.Concat(errs, c.Providers.certificateMistakes(), c.Providers.computeMistakes())
}

// listenAddresses returns the addresses that the node listens on.
func (c *Config) listenAddresses() []keyedAddress {
	all := []keyedAddress{{"grpc-addr", c.GRPCAddr}, {"http-addr", c.HTTPAddr}, {"raft-addr", c.RaftAddr}, {"pprof-addr", c.PprofAddr}}
	for _, name := range slices.Sorted(maps.Keys(c.Providers.Balancer)) {
		if s, ok := c.Providers.Balancer[name].(*builtin.Settings); ok {
			for _, pool := range slices.Sorted(maps.Keys(s.Pools)) {
				place := "providers.balancer." + name + ".pools." + pool
				all = append(all, keyedAddress{place + ".listen", s.Pools[pool].Listen},
					keyedAddress{place + ".redirect-from", s.Pools[pool].RedirectFrom})
			}
		}
	}
	return all
}

// samePort reports whether only one of two addresses can be listened on.
func samePort(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	isAll := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	return portA == portB && portA != "" && portA != "0" && (hostA == hostB || isAll(hostA) || isAll(hostB))
}

// checkAddress returns an error for a host:port that no machine has, such as the output of `hostname -I` for several
// addresses. Validate reports the addresses that cannot be split.
func checkAddress(address string) error {
	host, port, _ := net.SplitHostPort(address)
	if host != "" && net.ParseIP(host) == nil && (strings.Trim(host, "0123456789.") == "" || strings.ContainsAny(host, " \t,")) {
		return fmt.Errorf("%q is neither one IP address nor a host name", host)
	}
	if n, err := strconv.Atoi(port); err == nil && (n < 0 || n > 65535) {
		return fmt.Errorf("the port of %s must be at most 65535", address)
	}
	return nil
}

// CheckBackupDirectory returns an error if backups are configured and their directory is missing. The node does not
// create it: it may be a mount that is not there yet.
func (c *Config) CheckBackupDirectory() error {
	if info, err := os.Stat(c.Backup.Directory); c.Backup.Directory != "" && (err != nil || !info.IsDir()) {
		return fmt.Errorf("backup-directory: %s is not a directory that this user can reach: create or mount it", c.Backup.Directory)
	}
	return nil
}
