package scheduler

import (
	"context"
	"errors"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// confirmLosses asks for the machines that listings have omitted. It stops at the first that may still exist: the
// listing is then of no use, and asking for all of them would use up a budget.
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
