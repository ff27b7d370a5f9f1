package scheduler

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// orphans removes machines that carry the cluster's mark and belong to no live
// instance. They are quarantined for OrphanGrace first. After each listing at most
// OrphanShare percent of its machines are removed, but at least one. A new leader
// begins after TakeoverGrace.
// Machines of another incarnation of the state are only recorded, and a caller decides:
// that state may be the valid one.
func (o *observer) orphans(ctx context.Context, listing *plan.Listing, strangers []providers.Machine) {
	known := map[autoscaling.InstanceID]autoscaling.Orphan{}
	for orphan := range listing.Now.Orphans() {
		if orphan.Provider == o.provider {
			known[orphan.Instance] = *orphan
		}
	}
	_, isCloud := o.compute.(providers.ExtraRemover)
	listed := make(map[string]bool, len(strangers))
	for _, m := range strangers {
		listed[m.ID] = true
	}
	for id, orphan := range known {
		_, isBeingRemoved := o.extras.Load(orphan.MachineID)
		mayBeExtra := isCloud && listing.Now.FindInstance(id) != nil // the inventory has no extras
		isListed := o.inventory.Has(id)
		if mayBeExtra {
			isListed = listed[orphan.MachineID]
		}
		if !listing.Whole || isListed || isBeingRemoved {
			continue
		}
		if isCloud && mayExist(ctx, o.compute, "", orphan.MachineID, id) {
			break // as in confirmLosses
		}
		o.gone(id, mayBeExtra && orphan.RemoveAfter != 0)
	}
	share := max(1, o.inventory.Len()*o.t.Limits.OrphanShare/100)
	for _, m := range strangers {
		host := listing.Covering(m.Host)
		if host == nil {
			continue
		}
		orphan, recorded := known[autoscaling.InstanceID(m.Instance)]
		switch {
		case !recorded && plan.IsUnrecorded(host.Before, o.provider, m, o.t.fence.Incarnation):
			o.record(m, 0)
		case o.t.grace() || !plan.IsStranger(host.Before, o.provider, m, o.t.fence.Incarnation):
		case !recorded:
			o.record(m, o.t.Now().Add(o.t.Limits.OrphanGrace))
		case o.t.Now() >= orphan.RemoveAfter && share > 0:
			share--
			o.remove(m)
		}
	}
}

func (o *observer) record(m providers.Machine, removeAfter autoscaling.Time) {
	orphan := autoscaling.Orphan{
		Provider: o.provider, Instance: autoscaling.InstanceID(m.Instance), MachineID: m.ID,
		FirstSeen: o.t.Now(), RemoveAfter: removeAfter, InstanceType: m.Type, Zone: m.Zone,
	}
	o.t.log.Warn("machine without an instance", "provider", o.provider, "instance", m.Instance, "machine", m.ID)
	o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordOrphan(tx, orphan) }})
}

func (o *observer) gone(id autoscaling.InstanceID, removed bool) {
	o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordOrphanGone(tx, o.provider, id, removed) }})
}

// remove removes the machine. If that fails, a later listing tries again.
func (o *observer) remove(m providers.Machine) {
	id := autoscaling.InstanceID(m.Instance)
	o.t.post(func(ctx context.Context) {
		if _, busy := o.t.busy[id]; busy {
			return
		}
		o.t.busy[id] = struct{}{}
		o.t.calls.Go(func() {
			calling, cancel := context.WithTimeout(ctx, o.t.callTimeout(o.compute))
			defer cancel()
			err := o.removeNow(calling, m)
			if err == nil {
				o.gone(id, !o.spares(m))
			} else {
				o.t.log.Warn("orphan not removed", "provider", o.provider, "instance", id, "error", err)
			}
			o.t.post(func(context.Context) { delete(o.t.busy, id) })
		})
	})
}

// removeNow names a cloud's machine of an earlier incarnation by its id. Its instance may have a second one, about
// which the caller has not decided.
func (o *observer) removeNow(ctx context.Context, m providers.Machine) error {
	if o.spares(m) {
		return o.release(ctx, m)
	}
	if remover, isCloud := o.compute.(providers.ExtraRemover); isCloud && m.Incarnation != o.t.fence.Incarnation {
		return remover.RemoveExtra(ctx, o.t.fence, m.ID)
	}
	return o.removeOrphan(ctx, m.Host, autoscaling.InstanceID(m.Instance), m.Group)
}

// spares reports whether an orphan is only released. An entrusted machine is deleted only for its instance, or for the
// caller who decides about one of an earlier incarnation.
func (o *observer) spares(m providers.Machine) bool {
	return m.Kept || m.Attached && m.Incarnation == o.t.fence.Incarnation
}
