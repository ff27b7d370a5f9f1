package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// slowSite is how long a host may take for a change of targets before instances no longer wait for it.
	slowSite = 5 * time.Second
	// slowRelays is the same for a write that creates or removes relays, which takes longer on any host.
	slowRelays = 30 * time.Second
	// freshNames is for how long after a write a launch relies on it.
	freshNames = 5 * time.Second
	// relayLinger is how long relays stay on a host without containers of their namespace. The successor of an
	// exclusive instance, or the next job, need not wait for new ones.
	relayLinger = 30 * time.Second
)

// nameSite is the relays of one namespace on one host.
type nameSite struct {
	at plan.NameHost
	// isLeftover is set if the host has relays that the state gives no reason for, and this term has never seen one.
	isLeftover bool
	emptySince time.Time // since when the host has no container of the namespace; zero: it has some

	names   []providers.ServiceName // written last
	version int                     // the namespace's version that they stand for; 0: none, or the host may have lost them
	written time.Time               // when that write ended

	began    time.Time // of the write that is under way; zero: none
	overdue  time.Time // when instances stop waiting for that write
	isSlow   bool      // the last change of targets took longer than slowSite
	failures int       // in a row
	problem  note.Note // of the last one
	retry    time.Time

	isAwaited bool // by instances that enter or leave service
	isLate    bool // instances have not waited for it, and it lacks the latest names

	watch pathWatch

	launches []chan<- error // wait for the next write
}

// relayKey identifies a site among those of all namespaces.
type relayKey struct {
	at        plan.NameHost
	namespace string
}

// keepSites gives each host with containers of the namespace a site, and starts the writes that are due.
func (k *nameKeeper) keepSites(ctx context.Context, view fsm.View, ns *namespaceNames) {
	occupied := plan.HostsOfNamespace(view.Reader, ns.id)
	for at := range occupied {
		if len(ns.names) > 0 && k.keepers[at.Provider] != nil && ns.sites[at] == nil {
			ns.sites[at] = &nameSite{at: at}
		}
	}
	for at, s := range ns.sites {
		switch {
		case occupied[at] || len(s.launches) > 0:
			s.emptySince = time.Time{}
			s.isLeftover = false
		case s.emptySince.IsZero():
			s.emptySince = time.Now()
		}
		if s.began.IsZero() {
			k.keepSite(ctx, view, ns, s)
		}
		s.judge(view, ns)
		k.watchPaths(ctx, ns, s)
	}
}

// keepSite starts the next write of a site that has none under way, if it needs one.
func (k *nameKeeper) keepSite(ctx context.Context, view fsm.View, ns *namespaceNames, s *nameSite) {
	h := view.Host(s.at.Provider, s.at.Host)
	isGone := h == nil || h.Missing
	switch {
	case len(s.launches) > 0:
		k.serveLaunches(ctx, ns, s)
	case isGone:
		k.dropSite(ns, s)
	case h.IsSilent():
		s.version = 0
		s.failures = 0
		k.relays.Delete(relayKey{s.at, ns.id})
		ns.wakeAt(time.Now().Add(repairNamesEvery))
	case s.failures > 0 && !ns.isDue(s.retry):
	case s.isLeftover && hasOrphans(view, s.at.Provider):
		// Containers that a restored state does not know may use the relays.
		ns.wakeAt(time.Now().Add(repairNamesEvery))
	case s.isUnused(ns, h):
		k.write(ctx, ns, s, nil)
	case s.version != ns.version:
		k.write(ctx, ns, s, ns.names)
	case len(ns.names) > 0 && ns.isDue(s.written.Add(repairNamesEvery)):
		k.write(ctx, ns, s, ns.names)
	}
}

func hasOrphans(view fsm.View, provider string) bool {
	for o := range view.Orphans() {
		if o.Provider == provider {
			return true
		}
	}
	return false
}

// isUnused reports whether all that the host has for the namespace is to be removed.
func (s *nameSite) isUnused(ns *namespaceNames, h *autoscaling.Host) bool {
	if s.emptySince.IsZero() {
		return false
	}
	return len(ns.names) == 0 || h.Drain != nil || s.isLeftover || ns.isDue(s.emptySince.Add(relayLinger))
}

// serveLaunches lets the launches that wait go on, after a write unless the last one is recent.
func (k *nameKeeper) serveLaunches(ctx context.Context, ns *namespaceNames, s *nameSite) {
	if s.version != ns.version || time.Since(s.written) >= freshNames {
		k.write(ctx, ns, s, ns.names)
		return
	}
	for _, launch := range s.launches {
		launch <- nil
	}
	s.launches = nil
	ns.wakeAt(s.written.Add(repairNamesEvery))
}

func (k *nameKeeper) dropSite(ns *namespaceNames, s *nameSite) {
	delete(ns.sites, s.at)
	k.relays.Delete(relayKey{s.at, ns.id})
}

// write sets the names on the site's host, and passes the result to the launches that wait for it.
func (k *nameKeeper) write(ctx context.Context, ns *namespaceNames, s *nameSite, names []providers.ServiceName) {
	version := ns.version
	isRemoval := len(names) == 0 && !s.emptySince.IsZero()
	launches := s.launches
	s.launches = nil
	s.began = time.Now()
	s.overdue = s.began.Add(slowSite)
	if changesRelays := len(s.names) > 0 && !s.hasRelaysFor(names); changesRelays {
		s.overdue = s.began.Add(slowRelays)
	}
	k.t.calls.Go(func() {
		calling, cancel := context.WithTimeout(ctx, k.t.Limits.LaunchTimeout)
		defer cancel()
		err := k.keepers[s.at.Provider].SetNames(calling, k.t.fence, s.at.Host, ns.id, names)
		for _, launch := range launches {
			launch <- err
		}
		k.after(ns, func() {
			took := time.Since(s.began)
			s.began = time.Time{}
			if err != nil {
				s.isSlow = s.isSlow || took > slowSite
				k.notWritten(ns, s, err)
				return
			}
			k.t.meter.effects.WithLabelValues("set names", "OK").Inc()
			k.relays.Store(relayKey{s.at, ns.id}, true)
			s.wrote(names, version, took)
			if isRemoval {
				s.version = 0
			}
			if isRemoval && len(s.launches) == 0 {
				k.dropSite(ns, s)
			}
		})
	})
}

func (s *nameSite) hasRelaysFor(names []providers.ServiceName) bool {
	return slices.EqualFunc(names, s.names, func(a, b providers.ServiceName) bool { return a.Name == b.Name })
}

func (s *nameSite) wrote(names []providers.ServiceName, version int, took time.Duration) {
	s.isSlow = s.hasRelaysFor(names) && took > slowSite
	s.names = names
	s.version = version
	s.written = time.Now()
	s.failures = 0
}

func (k *nameKeeper) notWritten(ns *namespaceNames, s *nameSite, err error) {
	k.t.meter.effects.WithLabelValues("set names", string(providers.ClassOf(err))).Inc()
	k.t.stopIfReplaced(err)
	k.t.log.Warn("service names not set", "namespace", ns.id, "provider", s.at.Provider, "host", s.at.Host, "error", err)
	s.version = 0
	s.failures++
	s.problem = note.RelayFailed(ns.id, s.at.Host, err.Error())
	s.retry = time.Now().Add(min(retryAfter(s.failures), repairNamesEvery))
	if s.isFailing() {
		k.relays.Delete(relayKey{s.at, ns.id})
	}
}

// isFailing reports whether a write has failed, and its repetition too.
func (s *nameSite) isFailing() bool { return s.failures > 1 }

// hasRelays reports whether the host has relays that are about to be removed if it is empty. Once the host's record
// is deleted, nothing would remove them.
func (k *nameKeeper) hasRelays(provider, host string) (has bool) {
	k.relays.Range(func(key, _ any) bool {
		relay, _ := key.(relayKey)
		has = relay.at == plan.NameHost{Provider: provider, Host: host}
		return !has
	})
	return has
}

// awaited returns the sites that instances wait for.
func (ns *namespaceNames) awaited() (sites []*nameSite) {
	for _, s := range ns.sites {
		if s.isAwaited {
			sites = append(sites, s)
		}
	}
	return sites
}

// judge decides whether instances wait for the site. They do if it has containers, on a host that responds in time.
// One that they pass is late until it has the latest names.
func (s *nameSite) judge(view fsm.View, ns *namespaceNames) {
	h := view.Host(s.at.Provider, s.at.Host)
	hasClients := h != nil && !h.IsSilent() && s.emptySince.IsZero()
	isOverdue := !s.began.IsZero() && ns.isDue(s.overdue)
	isPassed := isOverdue || s.isSlow || s.isFailing()
	s.isAwaited = hasClients && !isPassed
	switch {
	case !hasClients, s.version == ns.version:
		s.isLate = false
	case isPassed:
		s.isLate = true
	}
}
