package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// CountDoneTask records an instance's success on g, the caller's own copy of its group, and in the refresh that judges it.
func CountDoneTask(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	proof := versions.ShortService
	if admission.Bills(tx.Reader, i.Provider) {
		proof = assess.UsefulService
	} else { // its place is free for a launch that has found none
		g.Backoffs = placement.ClearBackoff(g.Backoffs, i.Provider, i.Zone, i.InstanceType)
	}
	g.ChangeUses(func(u *autoscaling.SingleUseStatus) {
		u.Finished += int64(i.Capacity())
		u.FinishTime = tx.Now()
		if tx.Now().Sub(assess.ServedAt(i)) < proof {
			u.BriefEntryTime = max(u.BriefEntryTime, assess.ServedAt(i))
		} else {
			u.FutileWaves = 0
		}
	})
	if !g.Refresh.Advances() || i.CreateTime < g.Refresh.StartTime {
		return
	}
	if goal := versions.MatchRefreshGoal(tx.Reader, g.Refresh); goal.Matches(i) {
		g.Refresh = new(*g.Refresh)
		g.Refresh.Finished++
	}
}
