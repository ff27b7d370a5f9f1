package scheduler

import (
	"context"

	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// recordTakesHosts lets placement know whether the provider has capacity without hosts.
func (o *observer) recordTakesHosts(ctx context.Context) {
	_, takes := o.compute.(providers.HostProber)
	if o.t.State.View().TakesHosts(o.provider) != takes {
		_ = o.t.record(ctx, func(tx *fsm.Tx) { reports.RecordTakesHosts(tx, o.provider, takes) }) // the next round retries
	}
}

// removeHosts deletes the hosts that are being removed and are empty.
func (o *observer) removeHosts() {
	v := o.t.State.View()
	for h := range v.Hosts(o.provider) {
		if admission.HostRemovalDue(v.Reader, h) && !o.t.names.hasRelays(h.Provider, h.ID) && !o.t.ports.hasTable(h) {
			o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { lifecycle.FinishHostRemoval(tx, h.Provider, h.ID) }})
		}
	}
}

// checkNotAdded returns an error if a host that is listed for the first time has the engine of an added one.
func checkNotAdded(v fsm.View, store string) error {
	for h := range v.Hosts("") {
		if h.IsAdded() && store != "" && h.Store == store {
			return providers.Errorf(providers.Unavailable, "its engine is already host %s/%s", h.Provider, h.ID)
		}
	}
	return nil
}

// isObsolete reports whether the lane is idle and its host is gone.
func (l *lane) isObsolete() bool {
	if l.key.host == "" || l.t.State.View().Host(l.key.provider, l.key.host) != nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.workers+len(l.starts)+len(l.others) == 0
}
