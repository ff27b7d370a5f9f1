package scheduler

import (
	"context"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// repairPortsEvery is how often a host gets rules that have not changed.
	repairPortsEvery = 15 * time.Second
	// admissionTimeout is how long launches wait for a host to take new rules.
	admissionTimeout = 30 * time.Second
	// removalAttempts is how often the removal of a host waits for that of its rules.
	removalAttempts = 3
)

// portKeeper gives each host the rules for private ports, or takes them away. It has no goroutine: observers and
// launches start the calls that are due.
type portKeeper struct {
	t       *term
	closers map[string]providers.PortCloser
	isOn    bool // a provider has private ports

	mu      sync.Mutex
	sites   map[plan.NameHost]*portSite
	changed chan struct{} // is closed when the next call ends
}

// portSite is one host.
type portSite struct {
	// tried are the rules of the last call; nil: it removed them. They count only if isTried is set.
	tried   *providers.PortRules
	isTried bool
	// behind is since when launches wait for the host; zero: they do not.
	behind   time.Time
	isBusy   bool
	failures int       // in a row
	next     time.Time // of the next call with the same rules; zero: never
}

func newPortKeeper(t *term) *portKeeper {
	k := &portKeeper{
		t: t, closers: map[string]providers.PortCloser{}, sites: map[plan.NameHost]*portSite{}, changed: make(chan struct{}),
	}
	for name, compute := range t.Compute {
		if closer, ok := compute.(providers.PortCloser); ok {
			k.closers[name] = closer
			k.isOn = k.isOn || closer.HasPrivatePorts()
		}
	}
	return k
}

// keep starts the calls that are due after a round of the provider's listings. It forgets what a host has once that
// does not respond.
func (k *portKeeper) keep(ctx context.Context, provider string) {
	if k.closers[provider] == nil || ctx.Err() != nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	hosts := k.responding()
	for at, s := range k.sites {
		switch {
		case hosts[at]:
		case s.isBusy:
			s.isTried = false
		default:
			delete(k.sites, at)
		}
	}
	k.reconcile(ctx, hosts)
}

func (k *portKeeper) responding() map[plan.NameHost]bool {
	hosts := map[plan.NameHost]bool{}
	for provider := range k.closers {
		for _, host := range k.t.observed[provider].responding() {
			hosts[plan.NameHost{Provider: provider, Host: host}] = true
		}
	}
	return hosts
}

// await returns when the host of a launch, and all that respond, have been given the current rules, or have failed to
// take them. It waits for admissionTimeout at most.
func (k *portKeeper) await(ctx context.Context, launch plan.NameHost) {
	if !k.isOn || k.closers[launch.Provider] == nil {
		return
	}
	latest := time.Now().Add(admissionTimeout)
	for ctx.Err() == nil && time.Now().Before(latest) {
		k.mu.Lock()
		hosts := k.responding()
		hosts[launch] = true // it may have returned just now
		until := k.reconcile(ctx, hosts)
		changed := k.changed
		k.mu.Unlock()
		if !time.Now().Before(until) {
			return
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(min(time.Until(until), time.Until(latest))):
		}
	}
}

// reconcile starts the calls that are due, and returns until when launches wait for them. The caller holds mu.
func (k *portKeeper) reconcile(ctx context.Context, hosts map[plan.NameHost]bool) (until time.Time) {
	view := k.t.State.View()
	var rules *providers.PortRules
	if k.isOn {
		rules = portRules(view.Reader, k.closers, k.t.PoolPorts)
	}
	for at := range hosts {
		wanted := rules
		if !k.closers[at.Provider].HasPrivatePorts() || admission.HostRemovalDue(view.Reader, view.Host(at.Provider, at.Host)) {
			wanted = nil
		}
		if k.sites[at] == nil {
			k.sites[at] = &portSite{}
		}
		s := k.sites[at]
		isNew := !s.isTried || !reflect.DeepEqual(s.tried, wanted)
		isDue := !s.next.IsZero() && !time.Now().Before(s.next)
		if isNew && wanted != nil && s.behind.IsZero() {
			s.behind = time.Now()
		}
		if !s.isBusy && (isNew || isDue) {
			k.call(ctx, at, s, wanted)
		}
		if end := s.behind.Add(admissionTimeout); end.After(until) {
			until = end
		}
	}
	return until
}

// call gives the host the rules, or removes them if they are nil. The caller holds mu.
func (k *portKeeper) call(ctx context.Context, at plan.NameHost, s *portSite, rules *providers.PortRules) {
	if (s.tried == nil) != (rules == nil) {
		s.failures = 0
	}
	s.tried = rules
	s.isTried = true
	s.isBusy = true
	k.t.calls.Go(func() {
		calling, cancel := context.WithTimeout(ctx, k.t.Limits.LaunchTimeout)
		defer cancel()
		var err error
		if rules == nil {
			err = k.closers[at.Provider].OpenPorts(calling, k.t.fence, at.Host)
		} else {
			err = k.closers[at.Provider].ClosePorts(calling, k.t.fence, at.Host, *rules)
			k.checkNetwork(calling, at)
		}
		k.t.stopIfReplaced(err)
		if isFirst := k.ended(s, err); isFirst && ctx.Err() == nil {
			k.t.log.Warn("private ports not set", "provider", at.Provider, "host", at.Host, "error", err)
		}
	})
}

// checkNetwork records the other addresses of a host with private ports, or that it is broken. If the host does not
// tell, its record stays as it is.
func (k *portKeeper) checkNetwork(ctx context.Context, at plan.NameHost) {
	closer := k.closers[at.Provider]
	h := k.t.State.View().Host(at.Provider, at.Host)
	if closer == nil || !closer.HasPrivatePorts() || h == nil {
		return
	}
	found, err := closer.CheckNetwork(ctx, at.Host)
	addresses := strings.Join(found, " ")
	broken := plan.HostBroken(at.Provider, at.Host, err)
	switch {
	case broken != nil && !h.IsBroken():
		err = k.t.record(ctx, broken)
	case err == nil && addresses != h.OtherAddresses:
		err = k.t.record(ctx, func(tx *fsm.Tx) { reports.RecordOtherAddresses(tx, at.Provider, at.Host, addresses) })
	}
	if err != nil {
		k.t.log.Debug("network not checked", "provider", at.Provider, "host", at.Host, "error", err)
	}
}

// ended records the result of a call, and reports whether it is the first failure in a row.
func (k *portKeeper) ended(s *portSite, err error) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	s.isBusy = false
	s.behind = time.Time{}
	switch {
	case err != nil:
		s.failures++
		s.next = time.Now().Add(min(retryAfter(s.failures), repairPortsEvery))
	case s.tried == nil:
		s.failures = 0
		s.next = time.Time{}
	default:
		s.failures = 0
		s.next = time.Now().Add(repairPortsEvery)
	}
	close(k.changed)
	k.changed = make(chan struct{})
	return s.failures == 1
}

// hasTable reports whether the rules of a host that responds are still to be removed. Once its record is deleted,
// nothing would remove them.
func (k *portKeeper) hasTable(h *autoscaling.Host) bool {
	if k.closers[h.Provider] == nil || h.IsSilent() || h.Missing {
		return false
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.sites[plan.NameHost{Provider: h.Provider, Host: h.ID}]
	if s == nil || s.isBusy || s.tried != nil {
		return true
	}
	return s.failures > 0 && s.failures < removalAttempts
}
