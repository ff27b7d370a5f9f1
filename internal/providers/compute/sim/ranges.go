package sim

import (
	"hash/crc32"
	"maps"
	"net/netip"
	"slices"

	"github.com/asctl/as/internal/providers"
)

// ranges is the number of /14 networks in defaultPool after the first, where the machines of a single cloud start.
const ranges = 31

// SeparateAddresses returns the settings of compute providers with a range for each simulated cloud, if there are
// several: a launch at another instance's address fails. A range follows from the provider's name, so it rarely moves
// when another provider is added.
func SeparateAddresses[M ~map[string]providers.Settings[providers.Compute]](all M) M {
	separate, taken := maps.Clone(all), map[byte]bool{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		s, isSim := all[name].(*Settings)
		if !isSim || s.AddressPool.IsValid() || len(taken) == ranges {
			continue
		}
		n := byte(crc32.ChecksumIEEE([]byte(name)) % ranges)
		for taken[n] { // one is free
			n = (n + 1) % ranges
		}
		own := *s
		own.AddressPool = netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 132 + 4*n}), 14)
		separate[name], taken[n] = &own, true
	}
	if len(taken) < 2 {
		return all
	}
	return separate
}
