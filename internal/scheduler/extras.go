package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/reports"
)

// The time between attempts to remove an extra machine grows with its age, within these bounds.
const minExtraPause, maxExtraPause = 10 * time.Second, 5 * time.Minute

// removeExtras takes extra machines out of the listing, and removes them without a quarantine: they cost money.
func (o *observer) removeExtras(ctx context.Context, listing *plan.Listing) {
	remover, ok := o.compute.(providers.ExtraRemover)
	if !ok {
		return
	}
	for n := range listing.Hosts {
		for _, m := range listing.Hosts[n].TakeExtras(listing.Now, o.provider, o.t.fence.Incarnation) {
			if _, busy := o.extras.LoadOrStore(m.ID, true); !busy {
				o.t.calls.Go(func() { o.removeExtra(ctx, remover, m) })
			}
		}
	}
}

func (o *observer) removeExtra(ctx context.Context, remover providers.ExtraRemover, m providers.Machine) {
	defer o.extras.Delete(m.ID)
	calling, cancel := context.WithTimeout(ctx, o.t.Limits.LaunchTimeout)
	defer cancel()
	err := remover.RemoveExtra(calling, o.t.fence, m.ID)
	if ctx.Err() != nil {
		return
	}
	extra := autoscaling.Orphan{Provider: o.provider, Instance: autoscaling.InstanceID(m.Instance), MachineID: m.ID}
	extra.InstanceType, extra.Zone = m.Type, m.Zone
	o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordExtra(tx, extra, err) }})
	// Also after a success: an older listing may still show the machine.
	_ = providers.Pause(ctx, min(max(time.Since(m.CreateTime), minExtraPause), maxExtraPause))
}
