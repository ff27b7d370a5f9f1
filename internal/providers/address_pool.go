package providers

import (
	"hash/fnv"
	"iter"
	"net/netip"
)

// AddressPool is a network that machines get their addresses from.
type AddressPool struct{ netip.Prefix }

// poolLimit bounds the search in a pool that is larger than any host needs.
const poolLimit = 1 << 20

// Size returns the number of usable addresses.
func (p AddressPool) Size() uint64 {
	_, size := p.usable()
	return size
}

// For returns the usable addresses, in the order in which the instance tries them. Its id determines where the search
// begins, so that a freed address is not reused at once.
func (p AddressPool) For(instance string) iter.Seq[netip.Addr] {
	first, size := p.usable()
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(instance))
	offset := hash.Sum64() % size
	return func(yield func(netip.Addr) bool) {
		for n := range size {
			if !yield(addressAt(first, (offset+n)%size)) {
				return
			}
		}
	}
}

// usable returns the first usable address and the number of addresses from it on. It excludes the network's own and the
// broadcast address.
func (p AddressPool) usable() (first netip.Addr, size uint64) {
	first = p.Masked().Addr()
	bits := first.BitLen() - p.Bits()
	if bits > 20 {
		return first.Next(), poolLimit - 2
	}
	if bits < 2 {
		return first, 1 << bits
	}
	return first.Next(), 1<<bits - 2
}

// addressAt returns the address n after first.
func addressAt(first netip.Addr, n uint64) netip.Addr {
	bytes := first.As16()
	for i := len(bytes) - 1; i >= 0 && n > 0; i-- {
		n += uint64(bytes[i])
		bytes[i] = byte(n)
		n >>= 8
	}
	address := netip.AddrFrom16(bytes)
	if first.Is4() {
		return address.Unmap()
	}
	return address
}

// AddressOfferer is implemented by compute providers whose platform may have no way to reserve an address. The leader
// commits one in the instance's record before it calls Ensure.
type AddressOfferer interface {
	// OfferAddresses makes no request. The offer is zero if the platform assigns addresses itself.
	OfferAddresses() AddressOffer
}

// AddressOffer has the addresses that new machines may get, unless an instance has them.
type AddressOffer struct {
	Pool AddressPool
	// Taken has those that the provider knows to be in use, such as the gateway's and those of listed machines.
	Taken map[string]bool
}
