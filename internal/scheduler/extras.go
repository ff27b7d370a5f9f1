package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// The time between attempts to remove an extra machine grows with its age, within these bounds.
const minExtraPause, maxExtraPause = 10 * time.Second, 5 * time.Minute

// releaseAgainPause is the time between attempts to release a machine that is still listed.
const releaseAgainPause = time.Minute

// removeExtras takes extra machines out of the listing, and removes them without a quarantine: they cost money.
// Released machines that are listed only lose their tags.
func (o *observer) removeExtras(ctx context.Context, listing *plan.Listing) {
	remover, ok := o.compute.(providers.ExtraRemover)
	if !ok {
		return
	}
	for n := range listing.Hosts {
		for _, m := range listing.Hosts[n].TakeReleased(listing.Now, o.provider, o.t.fence.Incarnation) {
			if _, busy := o.extras.LoadOrStore(m.ID, true); !busy {
				o.t.calls.Go(func() { o.releaseAgain(ctx, m) })
			}
		}
		for _, m := range listing.Hosts[n].TakeExtras(listing.Now, o.provider, o.t.fence.Incarnation) {
			if _, busy := o.extras.LoadOrStore(m.ID, true); !busy {
				o.t.calls.Go(func() { o.removeExtra(ctx, remover, m) })
			}
		}
	}
}

func (o *observer) removeExtra(ctx context.Context, remover providers.ExtraRemover, m providers.Machine) {
	defer o.extras.Delete(m.ID)
	calling, cancel := context.WithTimeout(ctx, o.t.launchTimeout(o.compute))
	defer cancel()
	err := remover.RemoveExtra(calling, o.t.fence, m.ID)
	if ctx.Err() != nil {
		return
	}
	extra := autoscaling.Orphan{Provider: o.provider, Instance: autoscaling.InstanceID(m.Instance), MachineID: m.ID}
	extra.InstanceType, extra.Zone = m.Type, m.Zone
	if m.Kept && err == nil { // it has only lost its tag
		o.gone(extra.Instance, false)
	} else {
		o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordExtra(tx, extra, err) }})
	}
	// Also after a success: an older listing may still show the machine.
	_ = providers.Pause(ctx, min(max(time.Since(m.CreateTime), minExtraPause), maxExtraPause))
}

func (o *observer) releaseAgain(ctx context.Context, m providers.Machine) {
	defer o.extras.Delete(m.ID)
	calling, cancel := context.WithTimeout(ctx, o.t.callTimeout(o.compute))
	defer cancel()
	if err := o.release(calling, m); err != nil && ctx.Err() == nil {
		o.t.log.Warn("released machine keeps its tag", "provider", o.provider, "machine", m.ID, "error", err)
	}
	_ = providers.Pause(ctx, releaseAgainPause)
}

// release takes the tag off a listed machine, if it still is that of the listed instance.
func (o *observer) release(ctx context.Context, m providers.Machine) error {
	adopter, ok := o.compute.(providers.Adopter)
	if !ok {
		return nil
	}
	return adopter.Release(ctx, o.t.fence, m.Host, m.Instance)
}
