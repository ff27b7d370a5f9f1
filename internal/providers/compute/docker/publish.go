package docker

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// labelAddress has the host's address if the container is reached there. The settings may change while it runs.
const labelAddress = "as.address"

// discardPort is published for a container without ports. The engine does not report the addresses of its host, but
// refuses to publish a port on another one.
const discardPort = "9/udp"

// ReportsEndpoints implements providers.EndpointReporter.
func (p *Provider) ReportsEndpoints(providers.MachineSpec) bool {
	for _, e := range p.engines {
		if e.address.IsValid() {
			return true
		}
	}
	return len(p.engines) == 0 || len(p.added.current()) > 0 // every added host has an address
}

// publish has the engine publish the ports of a new container on the host's address, if the host has one and the
// container's network allows it.
func (e *engine) publish(ctx context.Context, c client.ContainerCreateOptions, spec providers.MachineSpec) error {
	if !e.address.IsValid() {
		return nil
	}
	name := string(c.HostConfig.NetworkMode)
	known, err := e.networksWith(ctx, name)
	if err != nil {
		return err
	}
	if !publishes(known.find(name)) {
		return nil
	}
	if len(c.Config.ExposedPorts) == 0 {
		c.Config.ExposedPorts[network.MustParsePort(discardPort)] = struct{}{}
	}
	c.Config.Labels[labelAddress] = e.address.String()
	c.HostConfig.PortBindings = network.PortMap{}
	choice, err := e.hostPorts(ctx, spec, len(c.Config.ExposedPorts))
	for port := range c.Config.ExposedPorts {
		c.HostConfig.PortBindings[port] = []network.PortBinding{{HostIP: e.address, HostPort: choice}}
	}
	return err
}

// hostPorts returns the range from which the engine chooses so many ports; "": any.
func (e *engine) hostPorts(ctx context.Context, spec providers.MachineSpec, ports int) (string, error) {
	if len(spec.TakenPorts) == 0 && e.private == nil {
		return "", nil
	}
	if _, err := e.measure(ctx); err != nil { // which identifies the engine
		return "", err
	}
	if e.podman.Load() { // it takes no range for one port, and chooses at random
		return "", nil
	}
	if free := portRange(spec.Instance, ports, e.portsToAvoid(spec)); free != "" {
		return free, nil
	}
	return "", providers.Errorf(providers.Failed, "host %s has too few ports that no service name may still lead to: "+
		"bring back or fence the hosts that do not respond", e.host)
}

// The ports from which an engine chooses by default, and which the manual says to open between hosts.
const (
	firstHostPort = 32768
	lastHostPort  = 60999
)

// sparePorts lets the engine pass over ports of a range that other programs or concurrent launches use.
const sparePorts = 16

// startPublished starts a container that may have published ports. The engine gives up on a range at the first port that
// one of the host's own connections has, and goes on with the next port when it is asked again.
func (e *engine) startPublished(ctx context.Context, id string) (err error) {
	e.starting.Store(id, true)
	defer e.starting.Delete(id)
	for range sparePorts {
		_, err = e.client().ContainerStart(ctx, id, client.ContainerStartOptions{})
		if err == nil || !strings.Contains(err.Error(), syscall.EADDRINUSE.Error()) { // the engine has no code for it
			break
		}
	}
	return err
}

// portRange returns FIRST-LAST for so many ports, without any of the taken ones, which are in order; or "". Each
// instance starts its search at another port.
func portRange(instance string, ports int, taken []uint16) string {
	size := ports + sparePorts
	starts := lastHostPort - firstHostPort + 2 - size
	offset := int(crc32.ChecksumIEEE([]byte(instance)) >> 8)
	for n := range starts {
		first := firstHostPort + (offset+n)%starts
		next, _ := slices.BinarySearch(taken, uint16(first))
		if next == len(taken) || int(taken[next]) >= first+size {
			return fmt.Sprintf("%d-%d", first, first+size-1)
		}
	}
	return ""
}

// publishes reports whether the engine publishes the ports of containers in the network. In others, such as macvlan, it
// ignores the request. A container in a network that does not exist fails later.
func publishes(n *network.Summary) bool {
	return n == nil || !n.Internal && (n.Driver == "bridge" || n.Driver == "overlay")
}

// share gives the machine the host's address and its endpoints there, if its container was created for that.
func share(m *providers.Machine, labels map[string]string, ports []container.PortSummary) {
	address, err := netip.ParseAddr(labels[labelAddress])
	if err != nil {
		m.Endpoints = declaredEndpoints(*m, labels)
		return
	}
	m.Addresses, m.SharedAddress = []string{address.String()}, true
	if m.State != providers.MachineRunning {
		return
	}
	for _, p := range ports {
		if p.Type == string(network.TCP) && p.IP == address && p.PublicPort != 0 {
			m.Endpoints = append(m.Endpoints, providers.PortEndpoint{
				Port: int32(p.PrivatePort), Address: netip.AddrPortFrom(address, p.PublicPort).String(),
			})
		}
	}
	slices.SortFunc(m.Endpoints, func(a, b providers.PortEndpoint) int { return cmp.Compare(a.Port, b.Port) })
}

// portsOf returns the ports of an inspected container as a listing has them.
func portsOf(published network.PortMap) []container.PortSummary {
	var ports []container.PortSummary
	for port, bindings := range published {
		for _, b := range bindings {
			public, _ := strconv.ParseUint(b.HostPort, 10, 16) // 0: not published
			ports = append(ports, container.PortSummary{
				IP: b.HostIP, PrivatePort: port.Num(), PublicPort: uint16(public), Type: string(port.Proto()),
			})
		}
	}
	return ports
}
