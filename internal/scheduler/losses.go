package scheduler

import (
	"context"
	"errors"

	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
)

// confirmLosses asks for the machines that listings have omitted. It stops at the first that may still exist: the
// listing is then of no use, and asking for all of them would use up a budget.
func (o *observer) confirmLosses(ctx context.Context) (facts []plan.Fact) {
	finder, ok := o.compute.(providers.Finder)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, o.t.Limits.CallTimeout)
	defer cancel()
	for _, s := range o.inventory.Suspects() {
		m, err := finder.FindMachine(ctx, s.Instance.Host, s.Instance.MachineID)
		if errors.Is(err, errors.ErrUnsupported) {
			return append(facts, o.inventory.ConfirmByTime()...)
		}
		loss := o.inventory.Confirm(s, m, err)
		if loss == nil {
			o.t.log.Warn("unlisted machine may still exist", "provider", o.provider, "instance", s.Instance.ID, "error", err)
			break
		}
		facts = append(facts, loss)
	}
	return facts
}
