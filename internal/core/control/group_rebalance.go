package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RebalanceGroupRequest asks for a group's zones to be made even.
type RebalanceGroupRequest struct {
	Caller
	Name          GroupName
	HonorCooldown bool
	Answers       disruption.Answers // only idle instances move
}

// RebalanceGroup opens a REBALANCE activity. It replaces instances in zones that the
// group no longer has, and some of those in the fullest zones, by instances in the
// emptiest zone where launches work; the replacements are launched first.
//
// One activity moves at most 20 instances, and no more than surge allows. Further
// activities follow by themselves until the zones are even or a launch fails.
func (o Operations) RebalanceGroup(tx *fsm.Tx, req RebalanceGroupRequest) (*autoscaling.Activity, error) {
	g, err := FindGroup(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	a := newManualRequest(req.Caller, note.RebalanceAsked(req.name(), g.ID))
	a.kind = autoscaling.Rebalance
	a.allowBusy, a.allowInCooldown = true, !req.HonorCooldown
	z := replace.ZoneBalanceOf(tx.Reader, g)
	r := refuseRequest(tx, g, &a)
	if r == nil {
		r = refuseRebalance(tx.Reader, g, &z)
	}
	var moves []replace.Replacement
	if r == nil {
		var why note.Note
		moves, why = z.Moves(tx.Reader, g, disruption.Rebalance, tx.Now(), o.Platform.Load, req.Answers)
		if len(moves) == 0 {
			r = refuse(autoscaling.NoChange, note.ZonesStay(g.ID, z.Uneven(), why))
		}
	}
	if r != nil {
		return recordRefusal(tx, g, &a, r), nil
	}
	a.announce(tx, g)
	g = tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
		g.RebalanceAsked = true
		return true
	})
	tx.Emit(assess.GroupEvent(g, autoscaling.EventRebalanceStarted, "", a.action))
	return lifecycle.Rebalance(tx, g, a.trigger, a.action, moves), nil
}

// refuseRebalance returns why zones cannot be made even now, apart from what refuses
// any request.
func refuseRebalance(r fsm.Reader, g *autoscaling.Group, z *replace.ZoneBalance) *refusal {
	for _, p := range []autoscaling.Process{autoscaling.ProcessZoneRebalance, autoscaling.ProcessLaunch,
		autoscaling.ProcessTerminate} {
		if assess.Suspends(g, p) {
			return processSuspended(g, p)
		}
	}
	for a := range r.RunningActivities(g.UID) {
		if a.Kind == autoscaling.Rebalance {
			return refuse(autoscaling.ActivityRunning, note.ActivityRunning(a.ID, a.Kind, g.ID))
		}
	}
	if z.Uneven() == "" {
		return refuse(autoscaling.NoChange, note.ZonesEven(g.ID))
	}
	return nil
}
