package autoscaling

import "net/netip"

// sharedAddresses is the range of RFC 6598, which Tailscale and similar networks use.
var sharedAddresses = netip.MustParsePrefix("100.64.0.0/10")

// IsPrivateAddress reports whether the address is of a private network: RFC 1918, a unique local address, or
// 100.64.0.0/10. Loopback is not.
func IsPrivateAddress(a netip.Addr) bool { return a.IsPrivate() || sharedAddresses.Contains(a.Unmap()) }
