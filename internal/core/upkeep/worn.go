package upkeep

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// worn are healthy instances that are to be replaced, all for the same kind of reason: their
// hosts are being drained, they are too old, silent or failing, or a refresh replaces them.
type worn struct {
	g         *autoscaling.Group
	kind      disruption.Cause
	drains    drains
	instances []*autoscaling.Instance
	most      int  // that one activity replaces
	waits     bool // others wait until some of these have left their hosts
}

// wornOf returns those of the instances that are worn, the silent ones first, and then those on drained hosts.
func wornOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, all iter.Seq[*autoscaling.Instance],
	silentIDs []autoscaling.InstanceID) []worn {
	d := drainsOf(r, g.UID)
	ages := disruption.NewDecider(r, g, now, nil)
	var silent, moving, expired []*autoscaling.Instance
	for i := range all {
		if slices.Contains(silentIDs, i.ID) || g.IsFailing(i) && i.State == autoscaling.InService {
			silent = append(silent, i)
		}
		switch {
		case d.move(r, g, i, now):
			moving = append(moving, i)
		case ages.IsExpired(i):
			expired = append(expired, i)
		}
	}
	allowed := d.limit(r, moving)
	const most = replace.MaxReplacementsPerActivity
	return []worn{
		{g: g, kind: disruption.Silence, instances: silent, most: 1},
		{g: g, kind: disruption.Drain, drains: d, instances: allowed, most: most, waits: len(allowed) < len(moving)},
		{g: g, kind: disruption.Age, instances: expired, most: most},
	}
}

// reason returns why the instance is replaced.
func (w worn) reason(i *autoscaling.Instance) note.Note {
	switch w.kind {
	case disruption.Silence:
		if w.g.IsFailing(i) {
			return w.g.FailingInstance.Reason
		}
		return note.BusyFails(disruption.BusyFailureLimit)
	case disruption.Age:
		return note.TooOld(w.g.MaxInstanceLifetime, i.LifetimeUntil)
	case disruption.Deploy:
		return note.RefreshReplacesInstance(w.g.Refresh.ID, w.g.Refresh.Goal().String())
	}
	h := w.drains[hostKey{i.Provider, i.Host}]
	return note.LeavesHost(h.ID, h.Drain.Reason)
}

func (w worn) cause(first *autoscaling.Instance, n int) note.Note {
	switch {
	case w.kind == disruption.Deploy:
		return note.RefreshReplaces(w.g.Refresh.ID, n, w.g.Refresh.Goal().String())
	case w.kind == disruption.Silence:
		return note.SilentWorker(first.ID, w.reason(first))
	case w.kind == disruption.Drain && n == 1:
		return note.InstanceMoves(first.ID, w.reason(first))
	case w.kind == disruption.Drain:
		return note.InstancesMove(n, w.reason(first))
	case n == 1:
		return note.InstanceTooOld(first.ID, w.reason(first))
	}
	return note.InstancesTooOld(n, w.g.MaxInstanceLifetime)
}

// replace begins the planned replacements. Instances are removed first if the group allows no
// capacity above desired, if every instance type is heavier than they are, or if no host has
// room beside them.
func (w worn) replace(tx *fsm.Tx, g *autoscaling.Group, p *Maintenance) {
	system, kind := autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, autoscaling.Replace
	if w.kind == disruption.Deploy {
		kind = autoscaling.Refresh
	}
	if w.kind == disruption.Silence {
		g = recordSilentReplacement(tx, p.victims()[0])
	}
	if n := len(p.launchFirst); n > 0 {
		lifecycle.LaunchReplacements(tx, g, autoscaling.Activity{Kind: kind, Trigger: system,
			Cause: w.cause(p.launchFirst[0].Victim, n)}, p.launchFirst)
	}
	if n := len(p.removeFirst); n > 0 {
		removeAndLaunch(tx, tx.Group(g.UID), p.dueReplacements, w.kind,
			autoscaling.Activity{Kind: kind, Trigger: system, Cause: w.cause(p.removeFirst[0], n)}, w.reason)
	}
}
