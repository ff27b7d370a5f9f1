package scheduler

import (
	"context"

	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// provide returns when the host has the names that the namespace has now, or with the error of the write.
func (k *nameKeeper) provide(ctx context.Context, at plan.NameHost, namespace string) error {
	result := make(chan error, 1)
	k.isUsed.Store(true)
	k.inbox.put(func(context.Context) {
		ns := k.namespace(namespace)
		if ns.sites[at] == nil {
			ns.sites[at] = &nameSite{at: at}
		}
		ns.sites[at].launches = append(ns.sites[at].launches, result)
		ns.dirty = true
	})
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// provideNames returns the effects whose machines need no service names, or whose host has them. It has finished the
// others. responded is false if one of those got no response from the host.
func (l *lane) provideNames(ctx context.Context, r fsm.Reader, effects []plan.Machine) (_ []plan.Machine, responded bool) {
	responded = true
	if l.t.names.keepers[l.key.provider] == nil || l.key.host == "" {
		return effects, responded
	}
	var rest []plan.Machine
	for _, m := range effects {
		g := r.Group(m.Instance.Group)
		var err error
		if g != nil && m.NeedsNames() && r.HasServiceNames(g.Namespace) {
			err = l.t.names.provide(ctx, plan.NameHost{Provider: l.key.provider, Host: l.key.host}, g.Namespace)
		}
		switch {
		case err == nil:
			rest = append(rest, m)
		case ctx.Err() == nil:
			class := providers.ClassOf(err)
			responded = class != providers.Unavailable && class != providers.UnknownOutcome
			l.finish(m, m.NamesFailure(g.Namespace, err))
		}
	}
	return rest, responded
}

// recordNameUse records the names of a machine that is about to be created. A provider that keeps none gets none.
func (l *lane) recordNameUse(m plan.Machine, spec *providers.MachineSpec) {
	if l.t.names.keepers[l.key.provider] == nil {
		spec.Names = nil
	}
	if use := m.NameUse(spec.Names); use != nil {
		l.t.reporter.report(fact{apply: use})
	}
}
