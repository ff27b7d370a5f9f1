package disruption

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Cause is why an instance is to go.
type Cause uint8

// The causes. Callers name the exported ones, and narrow finds the others.
const (
	// ScaleIn is a group that has more than its desired capacity.
	ScaleIn Cause = iota
	// canaryScaleIn is a scale-in that takes a canary.
	canaryScaleIn
	// Warmup is a scale-in, or a cancelled deploy, that takes a new instance which still warms up.
	Warmup
	// Sleep is a group that scales to zero and has had no requests. A scale-in follows.
	Sleep
	// GiveWay is an instance above its group's floor whose room another launch needs, or whose host is overfull.
	GiveWay
	// Rebalance is a move to another zone by `asctl group rebalance`.
	Rebalance
	// ZoneRebalance is such a move by the setting `zoneRebalance`.
	ZoneRebalance
	// Deploy is a wave of a deploy or of its rollback. A canary may start beside an instance that is held.
	Deploy
	// Rollback is a deploy that takes back its canaries and launches, or the single-use instances of its version.
	Rollback
	// Age is the end of `maxInstanceLifetime`.
	Age
	// Health is an instance that is unhealthy, or whose host is lost.
	Health
	// keptHealth is bad health in a group with `keepProtectedUnhealthy`.
	keptHealth
	// OptionalRepair is an instance that is healthy again, or would leave first only because the surge is too small.
	OptionalRepair
	// Silence is a worker whose busy check has `replaceSilent`, and has failed for 5 minutes, or an instance that fails alone.
	Silence
	// Drain is the drain of the instance's host, also for a reboot.
	Drain
	// Reboot is the reboot of a host that the instance cannot leave. The bounds count from the start of the drain.
	Reboot
	// GiveBack is a host group that could do without a host. The holds are those of the host and of each instance on it.
	GiveBack
	// hostRemoval is a drain that a host group has forced by itself. The bound counts from the drain's deadline.
	hostRemoval
	// WriterStop is a backup or a move that has to stop the writer of a volume. It is refused if it would skip one.
	WriterStop
	// Restore is a restore, or such a backup or move once it has passed its checks.
	Restore
	// Relocation is a launch whose host does not respond, and that could start again on another one.
	Relocation
	// UnconfirmedStart is the timeout of a launch whose machine may run. The bound counts from the launch.
	UnconfirmedStart
	// UnseenStart is the timeout of a launch that only waits to be seen by its provider. The bound counts from the launch.
	UnseenStart
	// Request is `asctl instance remove`.
	Request
	// deadline is `asctl instance remove --within`, of the instance or of its rented host. A job holds until the instance has
	// to be drained. What may finish is killed at the deadline or when its host's drain is forced, and without a busy check no earlier.
	deadline
	// Deletion is the deletion of the group.
	Deletion
	// CarefulDeletion is a deletion with `--unless-protected-task`, or by `--remove-orphans`. It is refused if it would skip one.
	CarefulDeletion
	// NodeEnd is the end of a node with `--dev`, which then deletes the group.
	NodeEnd
	// Cleanup is an instance without work: one that has no machine yet, is warm, has done its one task, or is gone.
	Cleanup
	// force is `--force` of a removal or a drain, `--skip-hooks` of a deletion, or a removal whose deadline has passed.
	force

	causeCount
)

// narrow returns the special case of the cause that applies to the instance, or else the cause.
func (d Decider) narrow(i *autoscaling.Instance, cause Cause) Cause {
	switch {
	case cause == ScaleIn && i.Canary:
		return canaryScaleIn
	case cause == ScaleIn && i.State == autoscaling.Initial:
		return Cleanup
	case cause == Health && d.g.KeepProtectedUnhealthy:
		return keptHealth
	case (cause == Request || cause == Deletion) && IsForced(d.r, d.g, i, d.now):
		return force
	case cause == Request && DeadlineOf(d.r, i) != nil:
		return deadline
	case cause == Drain:
		return drainOf(d.r, d.r.Host(i.Provider, i.Host), d.now)
	}
	return cause
}

// IsGone reports whether the host is being removed, and its machine has ended. h may be nil.
func IsGone(h *autoscaling.Host) bool {
	return h != nil && h.Drain != nil && h.Fenced && (h.Drain.Remove || h.Bought.Leaving)
}

// drainOf returns the kind of the host's drain. h may be nil.
func drainOf(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time) Cause {
	isForced := h != nil && h.Drain != nil && h.Drain.Forces(now)
	hasDeadline := hostDeadline(r, h) != nil
	if !isForced && !IsGone(h) {
		if hasDeadline {
			return deadline
		}
		return Drain
	}
	hosts := r.Group(h.Bought.Group)
	isByHostGroup := h.Bought.Leaving && hosts != nil && !hosts.SkipHooks && !hasDeadline
	switch {
	case isForced && !isByHostGroup:
		return force
	case IsGone(h):
		return Cleanup
	}
	return hostRemoval
}

// DeadlineOf returns the removal deadline of the instance, or else that of the rented host on which it runs, or nil.
func DeadlineOf(r fsm.Reader, i *autoscaling.Instance) *autoscaling.RemovalDeadline {
	if d := i.RemovalDeadline(); d != nil {
		return d
	}
	return hostDeadline(r, r.Host(i.Provider, i.Host))
}

// hostDeadline returns nil unless a caller has removed the rented host with a deadline. h may be nil.
func hostDeadline(r fsm.Reader, h *autoscaling.Host) *autoscaling.RemovalDeadline {
	if h == nil || !h.Bought.Leaving {
		return nil
	}
	if i := r.Instance(h.Bought.Group, autoscaling.InstanceID(h.ID)); i != nil {
		return i.RemovalDeadline()
	}
	return nil
}
