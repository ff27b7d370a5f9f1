package proxmox

import (
	"context"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// addressTag begins the tag that repeats a machine's address. Unlike a mark, it can be read while its node is offline.
const addressTag = "as-ip-"

// OfferAddresses implements providers.AddressOfferer. Each machine holds its address, also those that a restored
// state does not know, those of other clusters, and copies.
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
	p.mu.Lock()
	s := p.latest
	p.mu.Unlock()
	for address := range p.addressHolders(s) {
		taken[address] = true
	}
	return providers.AddressOffer{Pool: providers.AddressPool{Prefix: p.settings.AddressPool}, Taken: taken}
}

// addressHolders returns VMIDs by address. Tags count for the machines that have no known mark of their own.
func (p *platform) addressHolders(s *overview) map[string][]int {
	holders := map[string][]int{}
	known := p.allKnown()
	for vmid, r := range s.vms {
		v := known[vmid]
		if r.Template == "1" || v.config["template"] == "1" {
			continue
		}
		if v.mark.Address != "" {
			holders[v.mark.Address] = append(holders[v.mark.Address], vmid)
		}
		for _, tag := range splitTags(r.Tags) {
			if address, ok := strings.CutPrefix(tag, addressTag); ok && v.mark.VMID != vmid {
				holders[address] = append(holders[address], vmid)
			}
		}
	}
	return holders
}

func splitTags(tags scalar) []string {
	return strings.FieldsFunc(string(tags), func(r rune) bool { return strings.ContainsRune(";, ", r) })
}

// tagAddress does without the tag if the datacenter restricts tags.
func (p *platform) tagAddress(ctx context.Context, v vm) error {
	tags := slices.DeleteFunc(splitTags(v.config["tags"]), func(tag string) bool { return strings.HasPrefix(tag, addressTag) })
	tags = append(tags, addressTag+v.mark.Address)
	err := p.update(ctx, v, url.Values{"tags": {strings.Join(tags, ";")}})
	if says(err, "modifying tag") {
		return nil
	}
	return err
}

// checkAddress returns an error if a new machine must not boot with its address, which may have been committed before
// a restore or a change of the settings. Of two machines with one address, the later one sees the other.
func (p *platform) checkAddress(ctx context.Context, s *overview, m mark) error {
	if ip, _ := netip.ParseAddr(m.Address); !p.settings.AddressPool.Contains(ip) {
		return mishap("address %q is not in address-pool %s; the next instance gets another",
			m.Address, p.settings.AddressPool)
	}
	p.readNew(ctx, s)
	for _, vmid := range p.addressHolders(s)[m.Address] {
		if vmid != m.VMID {
			return mishap("VM %d has address %s already; the next instance gets another", vmid, m.Address)
		}
	}
	return nil
}
