package libvirt

import (
	"maps"
	"time"
	"uuid"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
)

// list returns the cluster's domains.
func (s *session) list(cluster string) (l providers.Listing, err error) {
	if l.Capacity, err = s.capacity(); err != nil {
		return l, err
	}
	states, err := s.stats(libvirt.DomainStatsState, 0)
	if err != nil {
		return l, err
	}
	for _, record := range states {
		if record.Dom.Name == recordsName {
			l.Store = uuid.UUID(record.Dom.UUID).String()
			continue
		}
		d, err := s.read(record.Dom)
		if err != nil {
			return l, err
		}
		if d == nil || d.fence.Cluster != cluster {
			continue
		}
		values := valuesOf(record.Params)
		m := s.machine(d, libvirt.DomainState(values["state.state"]), int32(values["state.reason"]))
		if m.State == providers.MachineStopped {
			m, err = s.describe(d)
		}
		switch {
		case err == nil:
			l.Machines = append(l.Machines, m)
		case providers.ClassOf(err) != providers.NotFound: // another call has just removed it
			return l, err
		}
	}
	s.forget(states)
	if l.Store == "" {
		l.Store, err = s.newStore()
		return l, err
	}
	s.sweep()
	return l, nil
}

// newStore is called by the first listing of a host's data.
func (s *session) newStore() (string, error) {
	s.mu.Lock()
	s.recordsDomain = libvirt.Domain{} // that of earlier data
	s.mu.Unlock()
	ref, err := s.records()
	return uuid.UUID(ref.UUID).String(), err
}

// stats returns the statistics of all domains that can be had without a wait for a domain that hangs.
func (s *session) stats(
	kinds libvirt.DomainStatsTypes, which libvirt.ConnectGetAllDomainStatsFlags,
) ([]libvirt.DomainStatsRecord, error) {
	which |= libvirt.ConnectGetAllDomainsStatsNowait
	records, err := s.rpc.ConnectGetAllDomainStats(nil, uint32(kinds), uint32(which))
	if err != nil {
		return nil, s.failed(err, "list domains")
	}
	return records, nil
}

// valuesOf returns the numbers among the parameters.
func valuesOf(params []libvirt.TypedParam) map[string]uint64 {
	values := make(map[string]uint64, len(params))
	for _, p := range params {
		switch v := p.Value.I.(type) {
		case int32:
			values[p.Field] = uint64(v)
		case uint32:
			values[p.Field] = uint64(v)
		case int64:
			values[p.Field] = uint64(v)
		case uint64:
			values[p.Field] = v
		}
	}
	return values
}

// forget drops what is remembered of domains that are gone.
func (s *session) forget(listed []libvirt.DomainStatsRecord) {
	there := map[string]bool{}
	for _, record := range listed {
		there[uuid.UUID(record.Dom.UUID).String()] = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.domains, func(id string, _ *domain) bool { return !there[id] })
	maps.DeleteFunc(s.addresses, func(id string, _ []string) bool { return !there[id] })
	maps.DeleteFunc(s.meters, func(id string, _ *meter) bool { return !there[id] })
}

const (
	// graveLife is how long the end of an instance is recorded. No call of a deposed leader lasts so long.
	graveLife = 15 * time.Minute
	// sweepInterval is the shortest time between two sweeps.
	sweepInterval = time.Minute
)

// sweep removes records that no call will read: those of instances without a domain, and of addresses that the domain
// does not have. What fails is done by a later sweep.
func (s *session) sweep() {
	s.mu.Lock()
	due := time.Since(s.swept) >= sweepInterval
	if due {
		s.swept = time.Now()
	}
	holders := holdersOf(s.domains)
	s.mu.Unlock()
	if !due {
		return
	}
	ref, err := s.records()
	if err != nil {
		return
	}
	d, err := s.read(ref)
	if err != nil || d == nil {
		return
	}
	for _, key := range outdated(d.Metadata.Elements, holders, time.Now()) {
		_ = s.setMetadata(ref, key, nil)
	}
}

// holdersOf returns the instances that have a domain, and those that a domain was made for, with its address. A domain
// keeps its address when it is released.
func holdersOf(domains map[string]*domain) map[string]string {
	holders := map[string]string{}
	for _, d := range domains {
		if d.Name != recordsName {
			holders[d.instance] = ""
		}
	}
	for _, d := range domains {
		if d.made() {
			holders[d.origin.instance] = d.origin.address
		}
	}
	return holders
}

// outdated returns the keys of the records that may go. holders are the instances with a domain, and its address.
func outdated(records []element, holders map[string]string, now time.Time) (keys []string) {
	for _, e := range records {
		m, ours := e.mark()
		_, holds := holders[m.instance]
		if ours && (!holds && now.Sub(m.time) >= graveLife || gotAnother(m, holders)) {
			keys = append(keys, e.key())
		}
	}
	return keys
}
