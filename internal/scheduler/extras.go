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

// extraRetryPause is the time between attempts to remove an extra machine.
const extraRetryPause = 10 * time.Second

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
	if err := remover.RemoveExtra(calling, o.t.fence, m.ID); err != nil {
		o.t.log.Warn("extra machine not removed", "provider", o.provider, "machine", m.ID, "error", err)
	} else {
		o.t.reporter.report(fact{apply: func(tx *fsm.Tx) {
			reports.RecordExtraRemoved(tx, o.provider, autoscaling.InstanceID(m.Instance), m.ID)
		}})
	}
	_ = providers.Pause(ctx, extraRetryPause) // also after a success: an older listing may still show the machine
}
