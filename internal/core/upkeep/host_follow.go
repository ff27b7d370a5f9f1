package upkeep

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

// forcedDrainPatience is how long after a drain was forced its machine is deleted, even if instances have not stopped.
const forcedDrainPatience = 5 * time.Minute

// followInstances returns the changes that make the bought hosts and their instances agree.
func followInstances(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (changes []func(*fsm.Tx)) {
	for h := range r.Hosts(g.HostGroup.Provider) {
		if h.Bought.Group != g.UID {
			continue
		}
		if change := followInstance(r, g, *h, now); change != nil {
			changes = append(changes, change)
		}
	}
	return changes
}

func followInstance(r fsm.Reader, g *autoscaling.Group, h autoscaling.Host, now autoscaling.Time) func(*fsm.Tx) {
	i := r.Instance(g.UID, autoscaling.InstanceID(h.ID))
	taken, _ := r.HostUse("", h.Provider, h.ID)
	isLive := i != nil && !i.State.Final()
	hasEnded, isEmpty := !isLive || i.Stopped, taken.Instances == 0
	if !hasEnded && assess.SilenceDue(g, i, &h) {
		return func(tx *fsm.Tx) { lifecycle.FollowSilence(tx, *i, &h) }
	}
	switch {
	case hasEnded && !h.Fenced:
		return func(tx *fsm.Tx) { fenceHost(tx, h) }
	case !isLive && isEmpty:
		return func(tx *fsm.Tx) { deleteHost(tx, &h) }
	case !isLive:
		return nil
	case assess.DrainsHost(i):
		return followDrain(r, g, *i, h, isEmpty, now)
	case isAbandoned(r, &h) && assess.IsStaying(i) && mayRemoveLost(r, g, i, now):
		return func(tx *fsm.Tx) {
			why := note.HostIsLost(h.ID)
			lost := []*autoscaling.Host{&h}
			removeHosts(tx, *tx.Group(g.UID), lost, disruption.Health, why, func(*autoscaling.Host) note.Note { return why })
		}
	case !maps.Equal(h.Settings.Labels, g.HostGroup.Labels) || h.Settings.Reserved != g.HostGroup.Reserved:
		h.Settings, h.UpdateTime = admission.FutureHost(r, i).Settings, now
		return func(tx *fsm.Tx) { tx.PutHost(&h) }
	}
	return nil
}

// isAbandoned reports whether the host is lost, and nothing on it waits for a person to confirm that.
func isAbandoned(r fsm.Reader, h *autoscaling.Host) bool {
	return h.LostSince != 0 && !storage.AwaitsConfirmation(r, h)
}

func mayRemoveLost(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	isKept := !disruption.Decide(r, g, i, disruption.Health, now).MayGo()
	return g.State == autoscaling.GroupActive && !isKept && !assess.Suspends(g, autoscaling.ProcessTerminate)
}

// followDrain ends or forces the drain of a host whose instance is leaving.
func followDrain(r fsm.Reader, g *autoscaling.Group, i autoscaling.Instance, h autoscaling.Host, isEmpty bool,
	now autoscaling.Time) func(*fsm.Tx) {
	a := r.Activity(i.Leaving)
	exceedsMax := a != nil && a.Kind == autoscaling.ScaleIn && r.Counts(g.UID).Live > g.Max
	mustForce := g.ForceDelete || exceedsMax
	isOverdue := h.Drain.Force && now.Sub(max(h.Drain.Deadline, h.UpdateTime)) >= forcedDrainPatience
	switch {
	case isEmpty && moves.From(r, &h) == nil:
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Joined = false })
		return func(tx *fsm.Tx) { deleteHost(tx, &h); lifecycle.FinishStep(tx, &i, "") }
	case isAbandoned(r, &h), isOverdue && !assess.HasTasksToFinish(r, &h, now):
		return func(tx *fsm.Tx) { lifecycle.FinishStep(tx, &i, note.HostIsLost(h.ID)) }
	case mustForce && !h.Drain.Force:
		return func(tx *fsm.Tx) { lifecycle.ForceHostDrain(tx, h) }
	}
	return nil
}

// fenceHost records that the host's machine has ended, so that its instances are replaced at once.
func fenceHost(tx *fsm.Tx, h autoscaling.Host) {
	h.Fence(tx.Now())
	h.BeginLeaving(autoscaling.HostDrain{StartTime: tx.Now(), Reason: "its machine has ended"})
	h.UpdateTime = tx.Now()
	tx.PutHost(&h)
	lifecycle.EmitHost(tx, &h, note.HostFenced(h.Provider, h.ID))
}

func deleteHost(tx *fsm.Tx, h *autoscaling.Host) {
	tx.DeleteHost(h.Provider, h.ID)
	lifecycle.EmitHost(tx, h, note.HostRemoved(h.ID))
}

// hasBoughtHosts reports whether the group still has to delete the record of a host.
func hasBoughtHosts(r fsm.Reader, g *autoscaling.Group) bool {
	return g.HostGroup != nil && slices.ContainsFunc(slices.Collect(r.Hosts(g.HostGroup.Provider)), (*autoscaling.Host).IsBought)
}
