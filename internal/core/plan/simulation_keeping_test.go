package plan_test

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// keepingSpec draws how a group is kept: its maintenance, lifetimes and zones.
func (s *simulation) keepingSpec(spec *autoscaling.GroupSpec) {
	spec.Maintenance = []autoscaling.Maintenance{
		{}, {MinHealthyPercent: 100, MaxHealthyPercent: 110}, {MinHealthyPercent: 100, MaxHealthyPercent: 200},
		{MinHealthyPercent: 50, MaxHealthyPercent: 100}, {MinHealthyPercent: 0, MaxHealthyPercent: 100},
	}[s.rng.IntN(5)]
	if s.rng.IntN(3) == 0 {
		spec.MaxInstanceLifetime = time.Duration(1+s.rng.IntN(10)) * s.old
	}
	spec.ZoneRebalance = s.rng.IntN(2) == 0
	if s.rng.IntN(4) == 0 {
		spec.ZonePolicy = autoscaling.ZonePriority
	}
	spec.TerminationPolicies = [][]autoscaling.TerminationRule{
		nil, {autoscaling.TerminateNewestInstance}, {autoscaling.TerminateOldestConfiguration, autoscaling.TerminateRandomSeeded},
		{autoscaling.TerminateLeastBusy},
	}[s.rng.IntN(4)]
	spec.KeepProtectedUnhealthy = s.rng.IntN(4) == 0
}

// personKeeps makes a random request about a group's maintenance or zones.
func (s *simulation) personKeeps(name control.GroupName, act func(string, func(*fsm.Tx) error)) {
	switch s.rng.IntN(4) {
	case 0, 1:
		act("rebalance", func(tx *fsm.Tx) error {
			_, err := s.ops.RebalanceGroup(tx, control.RebalanceGroupRequest{Name: name})
			return err
		})
	case 2:
		act("change upkeep", func(tx *fsm.Tx) error {
			_, err := s.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, func(spec *autoscaling.GroupSpec) {
				s.keepingSpec(spec)
			}))
			return err
		})
	case 3:
		act("change zones", func(tx *fsm.Tx) error {
			_, err := s.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, func(spec *autoscaling.GroupSpec) {
				spec.Zones = [][]autoscaling.Zone{
					{{Name: "a"}, {Name: "b"}}, {{Name: "a"}}, {{Name: "b"}, {Name: "a"}}, {{Name: "a"}, {Name: "b"}, {Name: "c"}},
				}[s.rng.IntN(4)]
			}))
			return err
		})
	}
}

// checkReplacements checks that the service removes a replaced instance only after its
// replacement has served.
func (s *simulation) checkReplacements(v fsm.View, g *autoscaling.Group) {
	replacing := 0
	for i := range v.Instances(g.UID) {
		if !i.Replacing() {
			continue
		}
		replacing++
		if i.Activity == 0 {
			s.fail("%s replaces %s without an activity", i.ID, i.Replaces)
		}
		if was := v.Instance(g.UID, i.Replaces); was != nil && was.Leaving == i.Activity && was.Leaving != 0 {
			s.fail("%s leaves by activity %d before %s serves", was.ID, was.Leaving, i.ID)
		}
	}
	if n := int(v.Counts(g.UID).Replacing); n != replacing {
		s.fail("group %s counts %d replacements and has %d", g.ID, n, replacing)
	}
}

// liveForEver ends lifetimes: a group whose instances grow old never rests.
func (s *simulation) liveForEver(name control.GroupName) {
	s.do("calm: no lifetime", func(tx *fsm.Tx) error {
		_, err := s.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, func(spec *autoscaling.GroupSpec) {
			spec.MaxInstanceLifetime = 0
		}))
		return err
	})
}

// checkBound checks that launches keep the bound that holds at their time. People may
// lower it later, and a return from standby or by a ROLLBACK does not count as a launch.
func (s *simulation) checkBound(g *autoscaling.Group, used int32) {
	unproven := 0
	for i := range s.view().Instances(g.UID) {
		if !i.Served {
			unproven++
		}
	}
	launched := unproven > s.unproven[g.UID]
	s.unproven[g.UID] = unproven
	if bound := g.Max + g.SurgeAt(g.Max); launched && used > bound && used > s.used[g.UID] {
		s.fail("group %s: %d counted or unproven, above the bound %d", g.ID, used, bound)
	}
	s.used[g.UID] = used
}

// complaint returns a condition that should not hold at rest. Zones may stay uneven if
// rebalancing is off, and failed launches are remembered until the next launch.
func complaint(g *autoscaling.Group) string {
	for _, c := range g.Conditions {
		switch {
		case c.Type == autoscaling.ConditionZoneImbalance && !g.ZoneRebalance:
		case c.Type == autoscaling.ConditionLaunchSuspended:
		default:
			return string(c.Type) + ": " + c.Message.String()
		}
	}
	return ""
}

// uneven is what is still to be made even in a group that rebalances its zones.
func uneven(v fsm.View, g *autoscaling.Group) string {
	spread := placement.Spread{Group: &g.GroupSpec}
	for i := range v.Instances(g.UID) {
		if i.State.Counted() {
			spread.Add(i)
		}
	}
	if !g.ZoneRebalance {
		return ""
	}
	return spread.Uneven().String()
}
