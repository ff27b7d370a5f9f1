package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

type hostKey struct{ provider, id string }

// drains are the hosts of a group's instances that are being drained; nil: none is.
type drains map[hostKey]*autoscaling.Host

func drainsOf(r fsm.Reader, group autoscaling.UID) (found drains) {
	for h := range r.HostsOfGroup(group) {
		if h.Drain == nil || staysWithVolume(r, r.Group(group), h) {
			continue
		}
		if h.Drain.ForReboot && disruption.CommandOnHost(r, group, h) != nil { // it would end with its instance
			continue
		}
		if found == nil {
			found = drains{}
		}
		found[hostKey{h.Provider, h.ID}] = h
	}
	return found
}

// staysWithVolume reports whether a volume holds the group's instances on the host. An exclusive group removes the
// instance of a fenced host without a drain.
func staysWithVolume(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host) bool {
	isGone := h.Fenced && !g.Exclusive
	if isGone || !g.FollowsVolumes() || assess.AwaitsReboot(g, h) {
		return false
	}
	return slices.ContainsFunc(slices.Collect(r.Instances(g.UID)), func(i *autoscaling.Instance) bool {
		return i.Host == h.ID && admission.VolumeHolding(r, g, i) != nil
	})
}

// move reports whether the instance is to be replaced on another host now.
func (d drains) move(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if d == nil || i.State != autoscaling.InService {
		return false
	}
	return disruption.Drains(r, g, d[hostKey{i.Provider, i.Host}], i, now)
}

// forces reports whether the instance has to leave its host although its group replaces nothing, canaries may
// use up its surge, or it is on standby.
func (d drains) forces(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	h := d[hostKey{i.Provider, i.Host}]
	if h == nil || i.State != autoscaling.Standby && i.State != autoscaling.InService {
		return false
	}
	switch v := disruption.Decide(r, g, i, disruption.Drain, now); {
	case disruption.IsGone(h):
		return true // there may be no host left for a replacement
	case h.Drain.ForReboot && !h.Bought.Leaving:
		return i.State == autoscaling.InService && v.Action == disruption.Finish && StopsForReboot(r, g, h, now) != nil
	case !h.Drain.Forces(now), !v.MayGo():
		return false
	case h.Bought.Leaving, g.SingleUse: // even without capacity; a single-use group is never idle
		return true
	}
	return i.State == autoscaling.Standby || g.State == autoscaling.GroupPaused || g.Refresh.HasCanaries() ||
		assess.Suspends(g, autoscaling.ProcessLaunch) || assess.Suspends(g, autoscaling.ProcessTerminate)
}

// StopsForReboot returns the lack of hosts for which a drain for a reboot removes the group's workers without
// replacements, or nil. If they stayed, they would take tasks until the host goes down.
func StopsForReboot(r fsm.Reader, g *autoscaling.Group, h *autoscaling.Host, now autoscaling.Time) *assess.Obstacle {
	if !assess.AwaitsReboot(g, h) || assess.Suspends(g, autoscaling.ProcessTerminate) {
		return nil
	}
	if o := admission.ObstacleOf(r, g, now, ^(assess.Halts | assess.LackOfHosts)); o.Is(assess.ByFullHosts | assess.ByVolume) {
		return o
	}
	return nil
}

// forceOut removes instances that have to leave their hosts now. Others are launched as far as the group launches any.
func forceOut(tx *fsm.Tx, group autoscaling.UID, ids []autoscaling.InstanceID) {
	g, d := tx.Group(group), drainsOf(tx.Reader, group)
	var out []*autoscaling.Instance
	for i := range named(tx.Reader, group, ids) {
		if d.forces(tx.Reader, g, i, tx.Now()) {
			out = append(out, i)
		}
	}
	if out = d.limit(tx.Reader, out); len(out) == 0 {
		return
	}
	w := worn{g: g, kind: disruption.Drain, drains: d}
	due := dueReplacements{removeFirst: out}
	runs := func(i *autoscaling.Instance) bool { return i.MachineRunning && i.State.Counted() }
	if n := slices.IndexFunc(out, runs); n >= 0 {
		due.whyFirst = replace.WhyForcedOutFirst(tx.Reader, g, out[n], tx.Now())
	}
	removeAndLaunch(tx, g, due, w.kind, autoscaling.Activity{
		Kind: autoscaling.Replace, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: w.cause(out[0], len(out)),
	}, w.reason)
}

// DrainBlockedDue reports whether BlockDrain has something to write.
func DrainBlockedDue(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time) bool {
	if h == nil || h.Drain == nil {
		return false
	}
	taken, _ := r.HostUse("", h.Provider, h.ID)
	d := h.Drain
	if d.Blocked || d.Deadline == 0 || now < d.Deadline {
		return false
	}
	instancesStay := !d.Force && taken.Instances > 0
	return instancesStay || len(admission.VolumesKeeping(r, h)) > 0
}

// BlockDrain records that a host still has instances at the deadline of its drain. What can leave later still does.
func BlockDrain(tx *fsm.Tx, provider, id string) {
	was := tx.Host(provider, id)
	if !DrainBlockedDue(tx.Reader, was, tx.Now()) {
		return
	}
	h, d := *was, *was.Drain
	taken, _ := tx.HostUse("", provider, id)
	d.Blocked = true
	h.Drain, h.UpdateTime = &d, tx.Now()
	tx.PutHost(&h)
	lifecycle.EmitHost(tx, &h, note.HostDrainBlocked(id, note.DrainBlocked(d.Deadline, taken.Instances)))
}

// limit returns those of the instances that may leave their hosts now.
func (d drains) limit(r fsm.Reader, moving []*autoscaling.Instance) []*autoscaling.Instance {
	left := map[hostKey]int32{}
	return slices.DeleteFunc(slices.Clone(moving), func(i *autoscaling.Instance) bool {
		key := hostKey{i.Provider, i.Host}
		most := d[key].Drain.Parallel
		if most == 0 {
			return false
		}
		if _, counted := left[key]; !counted {
			left[key] = most - leaving(r, d[key])
		}
		left[key]--
		return left[key] < 0
	})
}

// leaving returns how many instances of all groups leave the host, or will when their replacements serve.
func leaving(r fsm.Reader, h *autoscaling.Host) (n int32) {
	var group autoscaling.UID
	var replaced map[autoscaling.InstanceID]bool
	for i := range r.InstancesOnHost(h.Provider, h.ID) {
		if i.Group != group {
			group, replaced = i.Group, assess.BeingReplaced(r, i.Group)
		}
		if i.IsFinishing() && r.Counts(group).Serving >= r.Group(group).Desired { // it has been replaced
			continue
		}
		if !i.Warm && !i.State.Counted() && i.State != autoscaling.Standby || replaced[i.ID] {
			n++
		}
	}
	return n
}

// nextDeadline returns when the next protected instances may be replaced; 0: never.
func (d drains) nextDeadline(now autoscaling.Time) autoscaling.Time {
	next := autoscaling.Time(0)
	for _, h := range d {
		if h.Drain.Deadline > now {
			next = autoscaling.Earliest(next, h.Drain.Deadline)
		}
	}
	return next
}
