package libvirt

import (
	"crypto/rand"
	"fmt"
	"net/netip"
	"time"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/seed"
)

// checkPool returns the mistakes in the static addresses of a host.
func (s *Settings) checkPool(id string) (errs []error) {
	a := s.Hosts[id].Addresses
	mistake := func(key, format string, args ...any) {
		errs = append(errs, fmt.Errorf("hosts.%s.addresses.%s: %s", id, key, fmt.Sprintf(format, args...)))
	}
	if !a.Pool.IsValid() {
		if a.Gateway.IsValid() || len(a.DNS) > 0 {
			mistake("pool", "required")
		}
		return errs
	}
	if !a.Pool.Addr().Is4() {
		mistake("pool", "%s must be an IPv4 network, such as 10.0.1.0/24", a.Pool)
	}
	if !a.Gateway.IsValid() || a.Gateway.Bits() > a.Pool.Bits() || !a.Gateway.Masked().Contains(a.Pool.Addr()) {
		mistake("gateway", "%s must be in the network of the pool, such as 10.0.0.1/16", a.Gateway)
	}
	for _, server := range a.DNS {
		if _, err := netip.ParseAddr(server); err != nil {
			mistake("dns", "%q must be an IP address", server)
		}
	}
	if s.UserData != userDataNoCloud {
		mistake("pool", "virtual machines learn their addresses only with user-data: %s", userDataNoCloud)
	}
	for other, h := range s.Hosts {
		if other < id && h.Addresses.Pool.IsValid() && h.Addresses.Pool.Overlaps(a.Pool) {
			mistake("pool", "%s overlaps with that of host %s", a.Pool, other)
		}
	}
	return errs
}

// size returns how many virtual machines can have an address, or 0 without a pool.
func (a Addresses) size() int64 {
	if !a.Pool.IsValid() {
		return 0
	}
	size := int64(providers.AddressPool{Prefix: a.Pool}.Size())
	if a.Pool.Contains(a.Gateway.Addr()) {
		size--
	}
	return size
}

// networkConfig returns what cloud-init reads about the network.
func (a Addresses) networkConfig(instance, address string) string {
	if address == "" {
		return ""
	}
	return seed.NetworkConfig(instance, address, a.Gateway, a.DNS)
}

// reservation says which instance has an address.
type reservation struct {
	instance string
	time     time.Time // of the last call that wanted it
}

// reservationsIn returns the reservations by address. Libvirt keeps the records in the order in which they were
// written, so of several instances that want an address all nodes see the same one first. It has the address.
func reservationsIn(records []element) map[string]reservation {
	all := map[string]reservation{}
	for _, e := range records {
		m, _ := e.mark()
		if first, taken := all[m.address]; m.event == reserved && (!taken || first.instance == m.instance) {
			all[m.address] = reservation{m.instance, m.time}
		}
	}
	return all
}

// choose returns the address that the instance has, or else one that is free, or else "".
func (a Addresses) choose(instance string, taken map[string]reservation) string {
	for address, r := range taken {
		if r.instance == instance {
			return address
		}
	}
	for ip := range (providers.AddressPool{Prefix: a.Pool}).For(instance) {
		address := ip.String()
		if _, found := taken[address]; !found && ip != a.Gateway.Addr() {
			return address
		}
	}
	return ""
}

// reserve gives the instance an address of its own, before its domain exists. It returns "" if DHCP does that.
func (s *session) reserve(instance string) (string, error) {
	if !s.Addresses.Pool.IsValid() {
		return "", nil
	}
	for { // each further round follows a record, by which this instance or a faster one has got an address
		records, err := s.allRecords()
		if err != nil {
			return "", err
		}
		taken := reservationsIn(records.Metadata.Elements)
		address := s.Addresses.choose(instance, taken)
		if address == "" {
			return "", providers.Errorf(providers.OutOfCapacity, "host %s: all %d addresses of %s are in use",
				s.id, s.Addresses.size(), s.Addresses.Pool)
		}
		now := time.Now()
		if now.Sub(taken[address].time) < graveLife/2 { // no sweep frees it before the domain exists
			return address, nil
		}
		m := mark{event: reserved, instance: instance, address: address, time: now}
		if err := s.writeRecord(rand.Text(), m); err != nil {
			return "", err
		}
	}
}

// freeAddress gives back the address of an instance whose domain is gone. An instance that once wanted the same address
// and got another one must not have it now, so its record goes, too.
func (s *session) freeAddress(instance string) error {
	if !s.Addresses.Pool.IsValid() {
		return nil // a sweep frees those of an earlier pool
	}
	records, err := s.allRecords()
	if err != nil {
		return err
	}
	s.mu.Lock()
	holders := holdersOf(s.domains)
	s.mu.Unlock()
	for _, e := range records.Metadata.Elements {
		m, _ := e.mark()
		if m.event == reserved && m.instance == instance || gotAnother(m, holders) {
			if err := s.setMetadata(records.Domain, e.key(), nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// gotAnother reports whether a record is about an address that the instance's domain does not have.
func gotAnother(m mark, holders map[string]string) bool {
	address, holds := holders[m.instance]
	return m.event == reserved && holds && m.address != address
}

// allRecords reads all that is recorded.
func (s *session) allRecords() (d *domain, err error) {
	err = s.withRecords(func(ref libvirt.Domain) error {
		if d, err = s.read(ref); err == nil && d == nil {
			err = libvirt.Error{Code: uint32(libvirt.ErrNoDomain)}
		}
		return err
	})
	return d, err
}
