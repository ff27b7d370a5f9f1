package scheduler

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// host returns how the host is. One that the provider does not report is never listed, so that any
// other one stands for it.
func (o *observer) host(id string) watchedHost {
	o.mu.Lock()
	defer o.mu.Unlock()
	if h, known := o.shown[id]; known {
		return h
	}
	for _, h := range o.shown {
		if h.responds() {
			return h
		}
	}
	return watchedHost{}
}

// responding returns the hosts whose last listing succeeded, in order.
func (o *observer) responding() (hosts []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for host, h := range o.shown {
		if h.responds() {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// show lets other goroutines know how the hosts are.
func (o *observer) show() {
	shown := make(map[string]watchedHost, len(o.hosts))
	for id, h := range o.hosts {
		shown[id] = *h
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.shown = shown
}

var errOtherStore = errors.New("another or empty store")

// checkStore returns an error if the store of the host, or of a provider without hosts, is not the
// one that was recorded at first use. A listing of another store does not have the cluster's
// machines, and trusting it would launch them all again.
func (o *observer) checkStore(ctx context.Context, v fsm.View, host, store string) error {
	known, gone := knownStore(v, o.provider, host)
	where := "provider " + o.provider
	if host != "" {
		where = "host " + host
	}
	switch {
	case gone && host != "":
		return o.t.record(ctx, func(tx *fsm.Tx) {
			reports.RecordProviderStore(tx, o.provider, "") // its hosts have stores of their own
		})
	case known == "" && host == "":
		return o.t.record(ctx, func(tx *fsm.Tx) {
			reports.RecordProviderStore(tx, o.provider, store)
		})
	case known == "":
		return checkNotAdded(v, store)
	case known != store:
		return providers.Errorf(providers.Unavailable, "%s answers from %w (%s, not %s): nothing is launched or "+
			"replaced there until it is back, or until you run `asctl provider forget-machines %s`", where, errOtherStore, store, known, o.provider)
	}
	return nil
}

// knownStore returns the recorded store of the host or provider, and whether its machines were given up.
func knownStore(v fsm.View, provider, host string) (store string, gone bool) {
	if s := v.ProviderStore(provider); s != nil {
		store, gone = s.Store, s.Gone
	}
	if h := v.Host(provider, host); h != nil && h.Store != "" {
		store = h.Store
	}
	return store, gone
}

// recordHosts records the provider's hosts if they have changed. It is part of a listing, so
// that no machine is made on a host before the host is known.
func (o *observer) recordHosts(ctx context.Context, v fsm.View, listed []answer) error {
	if o.err != nil {
		return nil // which hosts there are is not known
	}
	byHost := map[string]*providers.Listing{}
	for n := range listed {
		byHost[listed[n].host.id] = &listed[n].listing
	}
	var hosts []autoscaling.Host
	for _, id := range slices.Sorted(maps.Keys(o.hosts)) {
		if id == "" {
			continue // the provider has no hosts
		}
		watched := o.hosts[id]
		h := autoscaling.Host{Provider: o.provider, ID: id, Zone: watched.zone, Added: watched.added}
		if l := byHost[id]; l != nil {
			h.Store, h.Unlimited = text.Line(l.Store), note.Text(l.Unlimited)
			h.Capacity = autoscaling.Resources{CPUMillis: l.Capacity.CPUMillis, MemoryMiB: l.Capacity.MemoryMiB, Instances: l.Capacity.Instances}
			h.Networks, h.SharedAddress = joinNetworks(l.Networks), l.SharedAddress
			h.Architecture = text.Line(l.Architecture)
			h.ListedAddress = text.Line(l.Address)
		} else if watched.isDown() {
			h.Problem, h.StoreChanged = note.Text(watched.err.Error()), errors.Is(watched.err, errOtherStore)
		}
		hosts = append(hosts, h)
	}
	if len(reports.ChangedHosts(v.Reader, o.provider, hosts, o.t.Now())) == 0 {
		return nil
	}
	return o.t.record(ctx, func(tx *fsm.Tx) { reports.RecordHosts(tx, o.provider, hosts) })
}

func joinNetworks(networks []netip.Prefix) string {
	texts := make([]string, len(networks))
	for n, network := range networks {
		texts[n] = network.String()
	}
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

// fencePause is how long after an attempt to fence a host the next one follows.
const fencePause = time.Minute

// fenceHosts has the provider make sure that nothing runs on lost hosts, if it can. Then their instances need not wait
// for the hosts to return.
func (o *observer) fenceHosts(ctx context.Context) {
	fencer, ok := o.compute.(providers.HostFencer)
	if !ok || !fencer.FencesHosts() {
		return
	}
	v := o.t.State.View()
	for id, h := range o.hosts {
		record := v.Host(o.provider, id)
		if record == nil || record.LostSince == 0 || record.Fenced || !h.isDown() || time.Since(h.fenced) < fencePause {
			continue
		}
		if record.Unconfirmed {
			continue // silence alone is no reason to cut its power
		}
		h.fenced = time.Now()
		o.t.calls.Go(func() {
			calling, cancel := context.WithTimeout(ctx, fencePause)
			defer cancel()
			if err := fencer.FenceHost(calling, o.t.fence, id); err != nil {
				o.t.log.Warn("lost host is not fenced", "provider", o.provider, "host", id, "error", err)
				return
			}
			o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { upkeep.RecordFenced(tx, o.provider, id) }})
		})
	}
}

// blockDrains records which hosts are not empty at the deadlines of their drains.
func (o *observer) blockDrains() {
	v := o.t.State.View()
	for h := range v.Hosts(o.provider) {
		if upkeep.DrainBlockedDue(v.Reader, h, o.t.Now()) {
			o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { upkeep.BlockDrain(tx, h.Provider, h.ID) }})
		}
	}
}
