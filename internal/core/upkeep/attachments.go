package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// FitDue reports whether the group has changed since its instances were fitted to its
// balancers and access lists.
func FitDue(g *autoscaling.Group) bool {
	return g.Fitted != g.Generation && (g.State == autoscaling.GroupActive || g.State == autoscaling.GroupPaused)
}

// FitInstance returns the instance with the balancers and access lists that its group has
// now, or nil if it has them: in service both, on standby and before it serves the access lists,
// because it is registered with the balancers later. An instance that waits to leave is only taken
// out of lists. A launch follows a change of its ports.
// In all other states, the instance is fitted when it enters the next one.
func FitInstance(r fsm.Reader, now autoscaling.Time, g *autoscaling.Group, i *autoscaling.Instance) *autoscaling.Instance {
	c := *i
	moved := assess.IsFirstLaunch(i) && lifecycle.FitLaunchPorts(r, g, &c)
	switch {
	case i.State == autoscaling.InService && lifecycle.FitInstance(r, now, g, &c):
	case assess.FollowsAccessLists(i.State) && lifecycle.FitAccessLists(g, &c):
	case !moved:
		return nil
	}
	return &c
}

// FitAttachments fits instances. If they are all that FitInstance found in a view, fitted is
// the group's generation in that view; else 0.
func FitAttachments(tx *fsm.Tx, group autoscaling.UID, instances []autoscaling.InstanceID, fitted uint64) {
	g := tx.Group(group)
	if g == nil || !FitDue(g) {
		return
	}
	for _, id := range instances {
		if i := tx.Instance(group, id); i != nil {
			if c := FitInstance(tx.Reader, tx.Now(), g, i); c != nil {
				tx.PutInstance(c)
			}
		}
	}
	if g.Generation == fitted {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
			g.Fitted = fitted
			return true
		})
	}
}
