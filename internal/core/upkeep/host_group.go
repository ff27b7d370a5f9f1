package upkeep

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// HostsInterval is how often a host group decides.
const HostsInterval = assess.HostsInterval

// TendHosts returns the changes that a host group needs now. They hold only for that state, so the writer calls it again.
// With hold, no host begins to leave for being needless: a new leader has no forecast yet.
func TendHosts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, forecast Forecast, hold bool,
	answers disruption.Answers) (changes []func(*fsm.Tx)) {
	if changes = followInstances(r, g, now); len(changes) > 0 || g.State == autoscaling.GroupDeleting {
		return changes
	}
	d := hostplan.Decide(takeCensus(r, g, now, forecast).Input)
	var needless []*autoscaling.Host
	for _, id := range slices.Sorted(maps.Keys(d.Verdicts)) {
		h := r.Host(g.HostGroup.Provider, id)
		v := d.Verdicts[id]
		if v.Emptying && !h.Bought.Emptying {
			if why := answers.DescribeBusy(r, r.InstancesOnHost(h.Provider, id), disruption.GiveBack, now); why != "" {
				v.Emptying = false
				v.Stays = why
			}
		}
		switch {
		case hold && v.NeedlessSince != 0:
		case h.Bought.Leaving && v.Emptying: // its machine has ended, and it is drained already
		case v.Stays == "":
			needless = append(needless, h)
		case v != verdictOf(h):
			changes = append(changes, func(tx *fsm.Tx) { recordVerdict(tx, *h, v) })
		}
	}
	standing := assess.StandingCapacity(r, g.UID)
	switch {
	case len(d.Buy) > 0:
		changes = append(changes, func(tx *fsm.Tx) { lifecycle.BuyHosts(tx, *g, d.Buy) })
	case len(needless) > 0:
		changes = append(changes, func(tx *fsm.Tx) { giveBack(tx, *g, needless[:min(len(needless), assess.Portion)]) })
	case g.Desired != min(max(standing, g.Min), g.Max):
		changes = append(changes, func(tx *fsm.Tx) { lifecycle.SetHostCount(tx, new(*g), standing, note.HostsFollowNeed(), 0) })
	}
	return changes
}

func verdictOf(h *autoscaling.Host) hostplan.Verdict {
	return hostplan.Verdict{NeedlessSince: h.Bought.NeedlessSince, Emptying: h.Bought.Emptying, Stays: h.Bought.Stays}
}

func recordVerdict(tx *fsm.Tx, h autoscaling.Host, v hostplan.Verdict) {
	switch {
	case v.Emptying == h.Bought.Emptying:
	case v.Emptying:
		h.BeginEmptying(tx.Now())
		lifecycle.EmitHost(tx, &h, note.HostDrainBegins(h.ID, h.Drain.Reason))
	default:
		h.Uncordon(tx.Now())
		lifecycle.EmitHost(tx, &h, note.HostDrainEnds(h.ID, v.Stays))
	}
	h.Bought.NeedlessSince = v.NeedlessSince
	h.Bought.Stays = v.Stays
	h.UpdateTime = tx.Now()
	tx.PutHost(&h)
}

func giveBack(tx *fsm.Tx, g autoscaling.Group, hosts []*autoscaling.Host) {
	removeHosts(tx, g, hosts, disruption.GiveBack, note.GivesHostsBack(len(hosts)), func(h *autoscaling.Host) note.Note {
		return note.HostIsNeedless(cmp.Or(h.Bought.NeedlessSince, tx.Now()))
	})
}

func removeHosts(tx *fsm.Tx, g autoscaling.Group, hosts []*autoscaling.Host, cause disruption.Cause, message note.Note,
	why func(*autoscaling.Host) note.Note,
) {
	a := lifecycle.OpenHostActivity(tx, &g, -len(hosts), message)
	for _, h := range hosts {
		v := disruption.Confirm(tx, tx.Instance(g.UID, autoscaling.InstanceID(h.ID)), cause)
		lifecycle.BeginRemoval(tx, &g, v, a, why(h))
	}
	lifecycle.PutActivity(tx, a)
	lifecycle.SettleActivity(tx, a.ID)
}
