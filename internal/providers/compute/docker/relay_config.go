package docker

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// relayFile is the configuration with which a relay starts or reloads.
const relayFile = "usr/local/etc/haproxy/haproxy.cfg"

// A relay's runtime API listens on a loopback address, which only its own processes reach.
const (
	relayAPIHost = "127.0.0.99"
	relayAPIPort = "9999"
)

// relayPreamble works in HAProxy 2.6 to 3.2. It has no timeouts for clients and servers, so that idle connections stay;
// keepalives find dead peers, and keep the state of NAT. It has no health checks, which MySQL would count as errors.
// HAProxy allocates memory for each file that it may open, so their number is bounded.
const relayPreamble = `global
  nbthread 1
  fd-hard-limit 20000
  stats socket ipv4@` + relayAPIHost + ":" + relayAPIPort + ` level admin
  description %s
defaults
  mode tcp
  balance roundrobin
  timeout connect 2s
  retries 5
  option redispatch 1
  option clitcpka
  clitcpka-idle 60s
  clitcpka-intvl 10s
  clitcpka-cnt 12
  option srvtcpka
  srvtcpka-idle 60s
  srvtcpka-intvl 10s
  srvtcpka-cnt 12
`

// routes has the addresses behind each port of a name. A port without any is missing, so that it refuses connections.
type routes map[uint16][]netip.AddrPort

func (r routes) ports() []uint16 { return slices.Sorted(maps.Keys(r)) }

func proxyName(port uint16) string { return fmt.Sprint("port", port) }

// layout identifies all of the configuration that only a reload changes.
func (r relay) layout() string { return shortHash(relayPreamble + fmt.Sprint(r.routes.ports())) }

// config returns the content of relayFile. It consists of numbers and addresses, and has no text of a caller.
func (r relay) config() string {
	var text strings.Builder
	fmt.Fprintf(&text, relayPreamble, r.layout())
	for _, port := range r.routes.ports() {
		fmt.Fprintf(&text, "listen %s\n  bind %s\n", proxyName(port), netip.AddrPortFrom(r.address, port))
		for n, address := range r.routes[port] {
			fmt.Fprintf(&text, "  server s%d %s\n", n+1, address)
		}
	}
	return text.String()
}

// relayReport is a script that sends its arguments to the runtime API, and then prints what parseRelayState reads.
// HAProxy's responses to the arguments go to the standard error.
const relayReport = `ask() { echo "$1" | nc -w 5 ` + relayAPIHost + " " + relayAPIPort + `; }
for command in "$@"; do ask "$command" >&2; done
ask "show info"
ask "show servers state"
sha256sum /` + relayFile + `
grep ' 0A ' /proc/net/tcp`

// relayState is what a relay does now.
type relayState struct {
	layout    string // of its current worker; "": it does not respond
	fileSum   string
	servers   map[string][]relayServer // by proxy
	listeners []netip.AddrPort         // also those of workers that a reload has not stopped yet
}

type relayServer struct {
	name    string
	address netip.AddrPort
	enabled bool
}

// The columns of "show servers state".
const (
	columnProxy      = 1
	columnServer     = 3
	columnAddress    = 4
	columnAdminState = 6
	columnPort       = 18
)

func parseRelayState(report string) relayState {
	state := relayState{servers: map[string][]relayServer{}}
	for line := range strings.Lines(report) {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 2 && strings.EqualFold(fields[0], "description:"):
			state.layout = fields[1]
		case len(fields) == 2 && fields[1] == "/"+relayFile:
			state.fileSum = fields[0]
		case isSocket(fields):
			state.listeners = append(state.listeners, socketAddress(fields[columnLocal]))
		case len(fields) > columnPort:
			ip, _ := netip.ParseAddr(fields[columnAddress]) // the line of titles is about no proxy of ours
			port, _ := strconv.ParseUint(fields[columnPort], 10, 16)
			state.servers[fields[columnProxy]] = append(state.servers[fields[columnProxy]], relayServer{
				name: fields[columnServer], address: netip.AddrPortFrom(ip, uint16(port)),
				enabled: fields[columnAdminState] == "0",
			})
		}
	}
	return state
}

func (s relayState) hasFileOf(r relay) bool {
	return s.fileSum == fmt.Sprintf("%x", sha256.Sum256([]byte(r.config())))
}

func (s relayState) listensAs(r relay) bool {
	var ports []uint16
	for _, l := range s.listeners {
		if l.Addr() == r.address {
			ports = append(ports, l.Port())
		}
	}
	slices.Sort(ports)
	return slices.Equal(slices.Compact(ports), r.routes.ports())
}

// commandsFor returns the commands of the runtime API that give a worker with the right layout the routes. It enables
// before it disables, so that no port is without a server. A server with connections cannot be deleted, so disabled
// ones are used again.
func (s relayState) commandsFor(wanted routes) (commands []string) {
	for _, port := range wanted.ports() {
		proxy := proxyName(port)
		missing := slices.Clone(wanted[port])
		var spare, disabling []string
		for _, server := range s.servers[proxy] {
			id := proxy + "/" + server.name
			at := slices.Index(missing, server.address)
			switch {
			case !server.enabled:
				spare = append(spare, id)
			case at >= 0:
				missing = slices.Delete(missing, at, at+1)
			default:
				disabling = append(disabling, "disable server "+id)
			}
		}
		for n, address := range missing {
			id := fmt.Sprintf("%s/s%d", proxy, len(s.servers[proxy])+n-len(spare)+1)
			command := fmt.Sprintf("add server %s %s", id, address)
			if n < len(spare) {
				id = spare[n]
				command = fmt.Sprintf("set server %s addr %s port %d", id, address.Addr(), address.Port())
			}
			commands = append(commands, command, "enable server "+id)
		}
		commands = append(commands, disabling...)
	}
	return commands
}

// The columns of /proc/net/tcp.
const (
	columnLocal  = 1
	columnRemote = 2
	columnInode  = 9
)

func isSocket(fields []string) bool {
	return len(fields) > columnInode && strings.HasSuffix(fields[0], ":") && socketAddress(fields[columnLocal]).IsValid()
}

// socketAddress reads an address of /proc/net/tcp or tcp6, whose words of 32 bits are in the host's order of bytes.
// That is little-endian on all hosts that AS supports.
func socketAddress(field string) netip.AddrPort {
	host, portText, _ := strings.Cut(field, ":")
	bytes, _ := hex.DecodeString(host) // otherwise the address is invalid
	for word := range slices.Chunk(bytes, 4) {
		slices.Reverse(word)
	}
	ip, _ := netip.AddrFromSlice(bytes)
	port, _ := strconv.ParseUint(portText, 16, 16)
	return netip.AddrPortFrom(ip.Unmap(), uint16(port))
}

// connectionsByPeer counts the sockets in /proc/net/tcp that a process still has open.
func connectionsByPeer(table string) map[netip.AddrPort]int {
	counts := map[netip.AddrPort]int{}
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if isSocket(fields) && fields[columnInode] != "0" {
			counts[socketAddress(fields[columnRemote])]++
		}
	}
	return counts
}
