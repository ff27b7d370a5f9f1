package scheduler

import (
	"context"
	"errors"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// inherit tells a provider whose reads lag what earlier leaders may just have done.
func (t *term) inherit(provider string, c providers.Compute) {
	if heir, ok := c.(providers.Inheritor); ok && heir.Lag() > 0 {
		heir.Inherit(plan.RecentChanges(t.State.View().Reader, provider, t.Now().Add(-heir.Lag())))
	}
}

// confirmLosses asks for the machines that listings have omitted. It stops at the first that exists or cannot be read:
// the listing is then of no use, and asking for all of them would use up a budget.
func (o *observer) confirmLosses(ctx context.Context) (facts []plan.Fact) {
	finder, ok := o.compute.(providers.Finder)
	if !ok {
		return nil
	}
	for _, s := range o.inventory.Suspects() {
		m, err := finder.FindMachine(ctx, s.Instance.Host, s.Instance.MachineID)
		if errors.Is(err, errors.ErrUnsupported) {
			return append(facts, o.inventory.ConfirmByTime()...)
		}
		if errors.Is(err, providers.ErrUnconfirmed) {
			continue // it stays a suspect
		}
		m.Message = o.t.masker().Text(s.Instance, m.Message)
		loss := o.inventory.Confirm(s, m, err)
		if loss == nil {
			o.t.log.Warn("unlisted machine may still exist", "provider", o.provider, "instance", s.Instance.ID, "error", err)
			break
		}
		facts = append(facts, loss)
	}
	return facts
}

// mayExist asks for an instance's machine that a listing lacks. It reports false if the provider cannot be asked.
func mayExist(ctx context.Context, c providers.Compute, host, machineID string, instance autoscaling.InstanceID) bool {
	finder, ok := c.(providers.Finder)
	if !ok {
		return false
	}
	m, err := finder.FindMachine(ctx, host, machineID)
	if err != nil {
		return providers.ClassOf(err) != providers.NotFound && !errors.Is(err, errors.ErrUnsupported)
	}
	return m.Instance == string(instance)
}

// checkNotReclaimed returns plan.ErrReclaimed if a new machine has failed a check because it is gone. A check is often quicker
// than the listings, and a stop does not tell whether there was a machine.
func (l *lane) checkNotReclaimed(ctx context.Context, r fsm.Reader, i *autoscaling.Instance) error {
	finder, ok := l.compute.(providers.Finder)
	if !ok || !assess.MayBeReclaimed(r, i) {
		return nil
	}
	_, err := finder.FindMachine(ctx, i.Host, i.MachineID)
	switch {
	case errors.Is(err, providers.ErrUnconfirmed):
		return err
	case providers.ClassOf(err) == providers.NotFound:
		return providers.Errorf(providers.NotFound, "%w", plan.ErrReclaimed)
	}
	return nil
}
