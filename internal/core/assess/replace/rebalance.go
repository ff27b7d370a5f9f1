package replace

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// RebalancePause is how long the service leaves a group's zones alone after an
// attempt to make them even has failed: as long as the longest back-off of a launch.
const RebalancePause = placement.BackoffMax

// ZoneBalance is how a group's instances are spread over its zones.
type ZoneBalance struct {
	spread  placement.Spread
	movable []*autoscaling.Instance
}

// ZoneBalanceOf looks at the group's counted instances, without those that are being
// replaced.
func ZoneBalanceOf(r fsm.Reader, g *autoscaling.Group) ZoneBalance {
	z := ZoneBalance{spread: placement.Spread{Group: &assess.WithZones(r, g).GroupSpec}}
	if g.HostGroup != nil { // hosts are where they are needed, and leave only zones that the group has given up
		z.spread.Group = new(*z.spread.Group)
		z.spread.Group.ZonePolicy = autoscaling.ZonePriority
	}
	if v := assess.ConfigurationOf(r, g); v != nil && len(g.SharedVolumes) > 0 { // the zone of their host is its only one
		z.spread.Group = new(*z.spread.Group)
		z.spread.Group.Zones = admission.ZonesFor(r, g, v)
	}
	replaced := assess.BeingReplaced(r, g.UID)
	for i := range r.Instances(g.UID) {
		if i.Counted() && !replaced[i.ID] {
			z.spread.Add(i)
			z.movable = append(z.movable, i)
		}
	}
	return z
}

// Uneven returns what is uneven about the zones; "" if they are even.
func (z *ZoneBalance) Uneven() note.Note { return z.spread.Uneven() }

// Moves returns the moves that can begin now and make the zones more even. If there
// are none although the zones are uneven, obstacle says why.
func (z *ZoneBalance) Moves(r fsm.Reader, g *autoscaling.Group, cause disruption.Cause, now autoscaling.Time,
	load func(autoscaling.InstanceID) (float64, bool), answers disruption.Answers) (moves []Replacement, obstacle note.Note) {
	if z.Uneven() == "" {
		return nil, ""
	}
	p, blocked := NewReplacementPlanner(r, g, now, disruption.Rebalance)
	if blocked != nil {
		return nil, blocked.Why
	}
	rules := placement.VictimRules{Group: assess.WithZones(r, g), Load: load, Catalog: r.Catalog, Now: now}
	p.placements.Hosts = p.start.Avoiding(assess.NeedlessHosts(r, assess.ProviderOf(r, g))).Hosts()
	z.spread.Hosts = p.placements.Hosts
	d := disruption.NewDecider(r, g, now, answers)
	rules.IsHeld = func(i *autoscaling.Instance) bool { return !d.Decide(i, cause).MayGo() }
	for _, m := range z.spread.Moves(rules, z.movable, p.placements.Zones, MaxReplacementsPerActivity, p.room) {
		if move, ok := p.Plan(m.Instance, m.To, m.Why); ok {
			moves = append(moves, move)
		}
	}
	if len(moves) > 0 {
		return moves, ""
	}
	if held := admission.DescribeHeldZone(r, g, now); held != "" {
		return nil, held
	}
	return nil, cmp.Or(answers.DescribeBusy(r, slices.Values(z.movable), cause, now), note.NothingMovable())
}
