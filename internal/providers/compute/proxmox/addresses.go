package proxmox

import (
	"context"
	"net/netip"
	"net/url"

	"github.com/asctl/as/internal/providers"
)

// OfferAddresses implements providers.AddressOfferer. Each mark holds its address: those of machines that a restored
// state does not know, of other clusters, and of copies.
func (p *platform) OfferAddresses() providers.AddressOffer {
	taken := map[string]bool{p.settings.Gateway.Addr().String(): true}
	for _, server := range p.settings.DNS {
		taken[server] = true
	}
	for _, address := range p.settings.URLs {
		if parsed, err := url.Parse(address); err == nil {
			taken[parsed.Hostname()] = true
		}
	}
	for _, v := range p.allKnown() {
		taken[v.address()] = true
	}
	return providers.AddressOffer{Pool: providers.AddressPool{Prefix: p.settings.AddressPool}, Taken: taken}
}

// address returns "" if the machine holds none.
func (v vm) address() string {
	if v.config["template"] == "1" {
		return ""
	}
	return v.mark.Address
}

// checkAddress returns an error if a new machine must not boot with its address, which may have been committed before
// a restore or a change of the settings. Of two machines with one address, the later one sees the other.
func (p *platform) checkAddress(ctx context.Context, s *overview, m mark) error {
	if ip, _ := netip.ParseAddr(m.Address); !p.settings.AddressPool.Contains(ip) {
		return providers.Errorf(providers.Failed, "address %q is not in address-pool %s; the next instance gets another",
			m.Address, p.settings.AddressPool)
	}
	p.readNew(ctx, s)
	for vmid, other := range p.allKnown() {
		if vmid != m.VMID && other.address() == m.Address {
			return providers.Errorf(providers.Failed, "VM %d has address %s already; the next instance gets another", vmid, m.Address)
		}
	}
	return nil
}
