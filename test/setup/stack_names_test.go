package setup_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/asctl/as/test/rig"
)

// nameDialer connects to a service name of the namespace default as a container would: through the relay of a host.
type nameDialer struct {
	name, port string

	mu    sync.Mutex
	hosts []*rig.Machine
}

func (s *site) newNameDialer(name, port string) *nameDialer {
	return &nameDialer{name: name, port: port, hosts: slices.Clone(s.nodes)}
}

// replace tells the dialer of a host that has booted again.
func (d *nameDialer) replace(n int, host *rig.Machine) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hosts[n] = host
}

// dial tries the hosts in turn, from the one with the index first. A host without containers has no relay.
func (d *nameDialer) dial(ctx context.Context, first int) (net.Conn, error) {
	d.mu.Lock()
	hosts := slices.Concat(d.hosts[first:], d.hosts[:first])
	d.mu.Unlock()
	const findRelay = `docker ps --filter label=as.namespace=default --filter "label=as.relay=$1" ` +
		`--format '{{.Label "as.relay.address"}}' | grep .`
	var failures error
	for _, host := range hosts {
		var conn net.Conn
		address, err := host.Run(ctx, findRelay, d.name)
		if err == nil {
			conn, err = host.Dial(ctx, net.JoinHostPort(strings.TrimSpace(address), d.port))
		}
		if err == nil {
			return conn, nil
		}
		failures = errors.Join(failures, err)
	}
	return nil, failures
}
