package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// BackOffAfterWaste holds the placement of an instance that has served and failed, if machines are wasted there again
// and again. A failed launch does that by itself.
func BackOffAfterWaste(tx *fsm.Tx, i *autoscaling.Instance) {
	if assess.PauseAfterWaste(tx.Reader, tx.Group(i.Group), i) == 0 {
		return
	}
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.LastLaunchError = assess.WhyWasted(g, i)
		backOff(tx, g, i, g.LastLaunchError)
		return true
	})
}

// FollowSilence counts a rented host as wasted because it fell silent soon after it joined, or as useful because it
// responds again. Nothing else records that: its instance stays healthy while its machine runs.
func FollowSilence(tx *fsm.Tx, i autoscaling.Instance, h *autoscaling.Host) {
	if h.IsSilent() {
		i.ChangeTrouble(func(t *autoscaling.Trouble) { t.Failure = note.HostFellSilent(h.Problem) })
		AddTimelineEntry(tx, &i, autoscaling.StepCheck, i.Failure())
		PutInstance(tx, &i)
		BackOffAfterWaste(tx, &i)
		return
	}
	i.ChangeTrouble(func(t *autoscaling.Trouble) { t.Failure = "" })
	PutInstance(tx, &i)
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.Backoffs = placement.ClearBackoff(g.Backoffs, i.Provider, i.Zone, i.InstanceType)
		return true
	})
}
