package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// setStandIns makes the machines the group's stand-ins.
func setStandIns(tx *fsm.Tx, group autoscaling.UID, machines []assess.ListedMachine) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		had := g.StandIns != nil // of an earlier restore
		g.StandIns = nil
		isReached := len(g.Balancers)+len(g.AccessLists)+len(g.ServiceNames) > 0
		if !isReached || len(machines) == 0 {
			return had
		}
		port := int32(0)
		if v := assess.ConfigurationOf(tx.Reader, g); v != nil && len(v.Template.Ports) > 0 {
			port = v.Template.Ports[0]
		}
		for _, m := range machines[:min(len(machines), autoscaling.MaxStandIns)] {
			if m.Check == autoscaling.CheckStarting || m.Check == autoscaling.CheckFailing {
				continue
			}
			g.StandIns = append(g.StandIns, autoscaling.StandIn{
				Instance: m.Instance, Provider: m.Provider, Host: m.Host, MachineID: m.ID,
				Addresses: m.Addresses, Published: m.Published, Port: port,
			})
		}
		return true
	})
}

// StandInsDue reports whether RetireStandIns has something to write. Otherwise it returns when a drain ends; 0: none runs.
func StandInsDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (due bool, wake autoscaling.Time) {
	if len(g.StandIns) == 0 {
		return false, 0
	}
	left, changed := retireStandIns(r, g, now)
	for _, s := range left {
		wake = autoscaling.Earliest(wake, s.DrainUntil)
	}
	return changed, wake
}

// RetireStandIns drains the stand-ins that instances serve in place of, and forgets those that are drained.
func RetireStandIns(tx *fsm.Tx, group autoscaling.UID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) (changed bool) {
		g.StandIns, changed = retireStandIns(tx.Reader, g, tx.Now())
		return changed
	})
}

func retireStandIns(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (left []autoscaling.StandIn, changed bool) {
	needed := g.Desired - r.Counts(g.UID).Serving
	for _, s := range g.StandIns {
		i := r.Instance(g.UID, s.Instance)
		switch {
		case s.DrainUntil != 0 && now >= s.DrainUntil, i != nil && (i.Served || !assess.IsStaying(i)):
			changed = true
			continue
		case s.DrainUntil != 0:
		case needed > 0 || i != nil:
			needed--
		default:
			s.DrainUntil, changed = now.Add(longestDrain(g)), true
		}
		left = append(left, s)
	}
	return left, changed
}

func longestDrain(g *autoscaling.Group) time.Duration {
	longest := time.Duration(0)
	for _, b := range g.Balancers {
		longest = max(longest, assess.DrainTimeout(autoscaling.BalancerAttachment{DrainTimeout: b.DrainTimeout}))
	}
	return longest
}

// DropStandIn forgets a stand-in whose machine no longer runs.
func DropStandIn(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		before := len(g.StandIns)
		g.StandIns = slices.DeleteFunc(slices.Clone(g.StandIns), func(s autoscaling.StandIn) bool { return s.Instance == id })
		if len(g.StandIns) == 0 {
			g.StandIns = nil
		}
		return len(g.StandIns) < before
	})
}
