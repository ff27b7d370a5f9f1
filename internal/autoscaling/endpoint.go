package autoscaling

import (
	"net/netip"
	"slices"
)

// Endpoint is where one port of an instance is reached.
type Endpoint struct {
	Port    int32  `cbor:"1,keyasint,omitempty"`
	Address string `cbor:"2,keyasint,omitempty" text:"unique"` // IP address and port
}

// Published says how a machine is reached whose ports are not all at its own address. It is never changed.
type Published struct {
	Endpoints []Endpoint `cbor:"1,keyasint,omitempty"`
	// SharedAddress is set if the machine's addresses are those of its host, where other programs listen too.
	SharedAddress bool `cbor:"2,keyasint,omitempty"`
}

// FormerPorts are ports of its host that a machine has had, the last of them until that time. It is never changed.
type FormerPorts struct {
	Ports []uint16 `cbor:"1,keyasint,omitempty"`
	Until Time     `cbor:"2,keyasint,omitempty" time:"history"`
}

// Equal reports whether both say the same. Either may be nil.
func (p *Published) Equal(other *Published) bool {
	if p == nil || other == nil {
		return p == other
	}
	return p.SharedAddress == other.SharedAddress && slices.Equal(p.Endpoints, other.Endpoints)
}

// Endpoints returns the endpoints that the provider has reported.
func (i *Instance) Endpoints() []Endpoint {
	if i.Published == nil {
		return nil
	}
	return i.Published.Endpoints
}

// SharesAddress reports whether the instance's addresses are those of its host.
func (i *Instance) SharesAddress() bool { return i.Published != nil && i.Published.SharedAddress }

// Reach returns the IP address and the port at which a port of the instance is reached: its endpoint, else the port
// itself at the main address, unless that is shared.
func (i *Instance) Reach(port int32) (ip string, at int32, ok bool) {
	for _, e := range i.Endpoints() {
		if e.Port == port {
			address, err := netip.ParseAddrPort(e.Address)
			return address.Addr().String(), int32(address.Port()), err == nil
		}
	}
	if len(i.Addresses) == 0 || i.SharesAddress() {
		return "", 0, false
	}
	return i.Addresses[0], port, true
}

// IPs returns the IP addresses at which the instance may be reached, each once. A machine that has ended has none: its
// addresses may be another's already.
func (i *Instance) IPs() []string {
	if i.Stopped || i.State.Final() || i.ID.IsJob() {
		return nil
	}
	ips := slices.Clip(i.Addresses[:min(len(i.Addresses), 1)])
	for _, e := range i.Endpoints() {
		if ip, _, ok := i.Reach(e.Port); ok && !slices.Contains(ips, ip) {
			ips = append(ips, ip)
		}
	}
	return ips
}
