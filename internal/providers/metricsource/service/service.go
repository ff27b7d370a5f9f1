// Package service lets a metric source reach a group of the cluster by its service name. The node connects to an
// instance itself, so it needs neither a relay nor a pool.
package service

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// attemptTimeout bounds the wait for one instance while others are left to try.
const attemptTimeout = time.Second

// Options are the keys by which a source names a service. Unset ones leave the digest of the settings as it was.
type Options struct {
	// Makes the host name in the source's address a service name of this namespace. The node then connects to a ready
	// instance of the group with that name.
	Namespace string `json:"namespace,omitempty"`
	// Lets the rules and alarms of all namespaces read a source with `namespace`, and not only those of that one.
	Shared bool `json:"shared,omitempty"`
}

// Check returns the mistakes, each beginning with its key.
func (o Options) Check() []error {
	switch {
	case o.Namespace == "" && o.Shared:
		return []error{errors.New("shared: needs namespace; all namespaces can read a source without one")}
	case o.Namespace != "" && !autoscaling.ValidID(o.Namespace):
		return []error{fmt.Errorf("namespace: %q must be %s", o.Namespace, autoscaling.IDSyntax)}
	}
	return nil
}

// ReservedFor returns the only namespace that may read the source; "": all may.
func (o Options) ReservedFor() string {
	if o.Shared {
		return ""
	}
	return o.Namespace
}

// Dial opens a connection, as net.Dialer.DialContext does.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// Dialer returns how the source connects, or nil if it names no service. Each call finds the instances anew, so a
// source must not keep connections. It reaches nothing but the namespace's instances: a tenant's program may reply with
// a redirect to any address.
func (o Options) Dialer(d providers.Dependencies) Dial {
	if o.Namespace == "" {
		return nil
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		name, digits, _ := net.SplitHostPort(address) // after an error, the port is empty
		port, err := strconv.ParseUint(digits, 10, 16)
		if err != nil || network != "tcp" || net.ParseIP(name) != nil {
			return nil, fmt.Errorf("%s is not the NAME:PORT of a service, which the key namespace needs", address)
		}
		endpoints, err := d.ServiceEndpoints(o.Namespace, name, int32(port))
		for n, endpoint := range endpoints {
			conn, failure := dial(ctx, endpoint, n < len(endpoints)-1)
			if failure == nil {
				return conn, nil
			}
			err = fmt.Errorf("service %s of namespace %s: %w", name, o.Namespace, failure)
		}
		return nil, err
	}
}

func dial(ctx context.Context, endpoint netip.AddrPort, hasOthers bool) (net.Conn, error) {
	var dialer net.Dialer
	if hasOthers {
		dialer.Timeout = attemptTimeout
	}
	return dialer.DialContext(ctx, "tcp", endpoint.String())
}
