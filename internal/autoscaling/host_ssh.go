package autoscaling

import (
	"cmp"
	"net/netip"
	"regexp"
)

// EngineSocket is where the engine of an added host listens.
const EngineSocket = "/var/run/docker.sock"

// AddedHost says how the nodes reach a host that is in the state and not in their files.
type AddedHost struct {
	// Address is the IP address on which the ports of machines are published.
	Address    string `cbor:"1,keyasint,omitempty"`
	SSHAddress string `cbor:"2,keyasint,omitempty"` // HOST:PORT
	User       string `cbor:"3,keyasint,omitempty"`
	HostKey    string `cbor:"4,keyasint,omitempty"` // TYPE BASE64
	// Revision counts the replacements. Connections and listings of an earlier one are discarded.
	Revision int32 `cbor:"5,keyasint,omitempty"`
}

// IsAdded reports whether a caller added the host.
func (h *Host) IsAdded() bool { return h.Added.SSHAddress != "" }

// IsBeingRemoved reports whether the host is deleted once it is empty.
func (h *Host) IsBeingRemoved() bool { return h.Drain != nil && h.Drain.Remove }

// Address returns the IP address on which the ports of machines are published; "": there is none, or it is unknown.
func (h *Host) Address() string { return cmp.Or(h.Added.Address, h.ListedAddress) }

// IsPublic reports whether the internet may reach the published ports, wherever the host comes from.
func (h *Host) IsPublic() bool { return !h.Missing && isPublicAddress(h.Address()) }

// HasPublicAddress is IsPublic for a host that is about to be added.
func (a AddedHost) HasPublicAddress() bool { return isPublicAddress(a.Address) }

func isPublicAddress(ip string) bool {
	address, err := netip.ParseAddr(ip)
	return err == nil && !address.IsLoopback() && !IsPrivateAddress(address)
}

var (
	sshAddress = regexp.MustCompile(`^([\w.-]+|\[[0-9a-fA-F:.]+\]):[1-9]\d{0,4}$`)
	sshUser    = regexp.MustCompile(`^\w[\w.@-]*$`)
)

// ValidateAddedHost checks what a caller gives of a new host, except for its key.
func ValidateAddedHost(h *Host) error {
	address, _ := netip.ParseAddr(h.Added.Address) // the zero value is not unicast
	isUnicast := address.IsGlobalUnicast() || address.IsLoopback()
	switch {
	case !ValidID(h.ID):
		return FieldErrorf("host_id", "%q must be %s", h.ID, IDSyntax)
	case !sshAddress.MatchString(h.Added.SSHAddress):
		return FieldErrorf("ssh.address", "%q must be HOST:PORT, such as 10.0.0.14:22", h.Added.SSHAddress)
	case !sshUser.MatchString(h.Added.User):
		return FieldErrorf("ssh.user", "%q must be the name of a user", h.Added.User)
	case !isUnicast || address.Zone() != "":
		return FieldErrorf("address", "%q must be one IP address of the host, such as 10.0.0.14", h.Added.Address)
	case h.Zone != "" && !zoneName.MatchString(h.Zone):
		return FieldErrorf("zone", "%q must be letters and digits, with spaces and . _ : - between them", h.Zone)
	}
	return cmp.Or(checkLength("zone", h.Zone, 0, 63), ValidateHostSettings(h.Settings))
}

// SSHKey is the ed25519 key of the cluster.
type SSHKey struct {
	Public string `cbor:"1,keyasint,omitempty"` // TYPE BASE64
	// Sealed is the seed, sealed with the master key KeyID under the name Public.
	Sealed []byte `cbor:"2,keyasint,omitempty"`
	KeyID  string `cbor:"3,keyasint,omitempty"`
}

// GetSSHKey returns the key or nil, also when there is no record yet.
func (c *Cluster) GetSSHKey() *SSHKey { return cmp.Or(c, &Cluster{}).SSHKey }

// AuthorizedKeysLine allows only connections to the socket. OpenSSH has no option for that alone: port-forwarding
// allows them, and permitopen and permitlisten take TCP away again.
func (c *Cluster) AuthorizedKeysLine() string {
	return `restrict,port-forwarding,command="/bin/false",permitopen="[` + EngineSocket + `]:*",permitlisten="1" ` +
		c.SSHKey.Public + " as:" + string(c.ID)
}

// sharedAddresses is the range of RFC 6598, which Tailscale and similar networks use.
var sharedAddresses = netip.MustParsePrefix("100.64.0.0/10")

// IsPrivateAddress reports whether the address is of a private network: RFC 1918, a unique local address, or
// 100.64.0.0/10. Loopback is not.
func IsPrivateAddress(a netip.Addr) bool { return a.IsPrivate() || sharedAddresses.Contains(a.Unmap()) }
