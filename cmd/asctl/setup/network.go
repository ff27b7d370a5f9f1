package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
)

// chooseAddresses gives each node without an address the best one at which all others reach it. It also checks that the new
// nodes reach the present ones, and that asctl reaches all.
func (u *up) chooseAddresses(ctx context.Context) error {
	candidates := map[*node][]netip.Addr{}
	var endpoints []string
	for _, n := range u.nodes {
		var err error
		if candidates[n], err = u.candidates(n); err != nil {
			return failedAt(n.label, checkNetwork, err)
		}
		if n.isIsolated { // its address does not exist yet
			continue
		}
		for _, address := range candidates[n] {
			for _, port := range n.peerPorts() {
				endpoints = append(endpoints, address.String()+"/"+port)
			}
		}
	}
	var listeners sync.WaitGroup
	defer listeners.Wait()
	checked := make(endOfInput)
	defer close(checked)
	if err := u.check(checkNetwork, func(n *node) error { return n.listen(ctx, &listeners, checked) }); err != nil {
		return err
	}
	connect := script{name: "connect", variables: map[string]string{"endpoints": strings.Join(endpoints, " ")}}
	if err := u.check(checkNetwork, func(n *node) error { return n.run(ctx, u.Terminal, connect) }); err != nil {
		return err
	}
	return u.check(checkNetwork, func(n *node) error {
		var first error
		for _, address := range candidates[n] {
			err := u.reachedByAll(n, address)
			if err == nil {
				n.address = address
				return u.reachedFromHere(ctx, n)
			}
			first = cmp.Or(first, err)
		}
		return first
	})
}

// candidates returns the addresses that a node may have, the best first.
func (u *up) candidates(n *node) ([]netip.Addr, error) {
	if n.address.IsValid() {
		return []netip.Addr{n.address}, nil
	}
	own := n.addresses()
	for _, other := range u.nodes {
		if other != n {
			own = slices.DeleteFunc(own, func(a netip.Addr) bool { return slices.Contains(other.addresses(), a) })
		}
	}
	switch {
	case len(own) == 0:
		return nil, errors.New("it has no address of its own besides loopback: connect it to the network of the others")
	case u.AllowPublicAddress:
		return own, nil
	case !autoscaling.IsPrivateAddress(own[0]):
		return nil, publicAddressError(own[0])
	}
	return slices.DeleteFunc(own, func(a netip.Addr) bool { return !autoscaling.IsPrivateAddress(a) }), nil
}

// peerPorts returns the ports of the node that the others must reach, and that have a listener during the check.
func (n *node) peerPorts() []string {
	_, ssh := n.sshServer()
	if n.installed && !n.running() {
		return []string{ssh}
	}
	return []string{grpcPort, raftPort, ssh}
}

// endOfInput is an input without content that ends when it is closed.
type endOfInput chan struct{}

func (e endOfInput) Read([]byte) (int, error) {
	<-e
	return 0, io.EOF
}

// listen returns when the host of a new node accepts connections on the node's ports. It does so until the input ends.
func (n *node) listen(ctx context.Context, running *sync.WaitGroup, until endOfInput) error {
	if n.installed {
		return nil
	}
	started := make(chan error, 2) // for the note and the end
	running.Go(func() {
		ports := map[string]string{"ports": grpcPort + " " + raftPort}
		_, err := n.shell.run(ctx, script{name: "listen", variables: ports, input: until, note: func(text string) {
			if text == "listening" {
				started <- nil
			}
		}})
		started <- err
	})
	return <-started
}

func (u *up) reachedByAll(n *node, address netip.Addr) error {
	for _, from := range u.nodes {
		for _, port := range n.peerPorts() {
			if problem := from.facts[address.String()+"/"+port]; problem != "" {
				return fmt.Errorf("%s cannot connect to %s (%s): in the firewall, open the TCP ports %s, 7500 and 32768 to 60999 between the hosts%s",
					from.label, endpoint(address, port), problem, strings.Join(n.peerPorts(), ", "), u.ufwRules(n))
			}
		}
	}
	return nil
}

func (u *up) reachedFromHere(ctx context.Context, n *node) error {
	if !slices.Contains(n.peerPorts(), grpcPort) {
		return nil
	}
	if err := u.dial(ctx, net.JoinHostPort(n.name(), grpcPort)); err != nil {
		return fmt.Errorf("asctl cannot connect to the API (%w): in the firewall, open the TCP port %s to this computer, "+
			"or run asctl within the hosts' network%s", err, grpcPort, u.ufwRules(n))
	}
	return nil
}
