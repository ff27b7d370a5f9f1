package process

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

// Dynamic ports are below those that Linux gives to outgoing connections, one of which could otherwise take a port
// before the command binds it.
const (
	firstPort = 20000
	portCount = 10000
)

// portLink returns the name of a port's reservation, which is among those of the addresses.
func portLink(port uint16) string { return ":" + strconv.Itoa(int(port)) }

// reservePort gives the instance a port that no other has and nothing listens on, as reserve gives it an address.
func (p *Provider) reservePort(instance string) (uint16, error) {
	offset := crc32.ChecksumIEEE([]byte(instance)) % portCount // so that a freed port is not reused immediately
	for n := range uint32(portCount) {
		port := uint16(firstPort + (offset+n)%portCount)
		link := p.paths.internal(internalAddresses, portLink(port))
		holder, err := os.Readlink(link)
		if holder == instance {
			return port, nil
		}
		if err == nil || isBound(port) {
			continue
		}
		if err := os.Symlink(instance, link); !errors.Is(err, fs.ErrExist) {
			return port, asUnavailable(err, "reserve port %d", port)
		}
	}
	return 0, providers.Errorf(providers.OutOfCapacity, "all ports from %d to %d are in use", firstPort, firstPort+portCount-1)
}

// isBound reports whether a program could not bind the port on all addresses.
func isBound(port uint16) bool {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false // the command finds out
	}
	defer func() { _ = unix.Close(socket) }()
	return errors.Is(unix.Bind(socket, &unix.SockaddrInet4{Port: int(port)}), unix.EADDRINUSE)
}

// endpointsFor reserves the port of a new machine, if its specification asks for one.
func (p *Provider) endpointsFor(spec providers.MachineSpec, address string) ([]providers.PortEndpoint, error) {
	if !p.ReportsEndpoints(spec) {
		return nil, nil
	}
	port, err := p.reservePort(spec.Instance)
	if err != nil {
		return nil, err
	}
	return []providers.PortEndpoint{{Port: spec.Ports[0], Address: fmt.Sprintf("%s:%d", address, port)}}, nil
}

// ReportsEndpoints implements providers.EndpointReporter.
func (p *Provider) ReportsEndpoints(spec providers.MachineSpec) bool {
	x, _ := extrasOf(spec) // one that is not valid is rejected by ValidateSpec
	return x.Port == portDynamic && spec.Job == nil
}

// dynamicPort returns the machine's own port, or 0.
func (r *record) dynamicPort() uint16 {
	if len(r.Endpoints) == 0 {
		return 0
	}
	endpoint, _ := netip.ParseAddrPort(r.Endpoints[0].Address)
	return endpoint.Port()
}

// reserves reports whether the name of a reservation is that of the machine's address or port.
func (r *record) reserves(name string) bool {
	return name == r.Address || name == portLink(r.dynamicPort())
}

// addressHint returns advice if the last output of a process says that its port was taken.
func addressHint(output string) string {
	if output = strings.ToLower(output); !strings.Contains(output, "address already in use") && !strings.Contains(output, "eaddrinuse") {
		return ""
	}
	return "; the program must listen on $AS_ADDRESS, or on $PORT with provider_config {port: dynamic}"
}
