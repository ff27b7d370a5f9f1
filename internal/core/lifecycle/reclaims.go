package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// countLoss holds a machine that has vanished against its zone and type. One for a single use may delete itself.
func countLoss(tx *fsm.Tx, i *autoscaling.Instance) {
	wasWanted := assess.IsStaying(i) || i.UnhealthySince() != 0
	if wasWanted && !i.Stopped && !tx.Group(i.Group).SingleUse && tx.Hold() == nil {
		countReclaim(tx, i, tx.Now())
	}
}

// countReclaim counts a machine that its cloud takes back at the time end, if that is early.
func countReclaim(tx *fsm.Tx, i *autoscaling.Instance, end autoscaling.Time) {
	if !assess.IsNewRental(tx.Reader, i, end) {
		return
	}
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		reclaim := autoscaling.Reclaim{Zone: i.Zone, Type: i.InstanceType}
		var others []autoscaling.Reclaim
		for _, r := range g.Reclaims {
			if r.Zone == i.Zone && r.Type == i.InstanceType {
				reclaim = r
			} else if r.Waves.At(tx.Now()) > 0 {
				others = append(others, r)
			}
		}
		reclaim.Waves = reclaim.Waves.With(assess.RentalTime(i), tx.Now())
		if slices.Contains(g.Reclaims, reclaim) {
			return false
		}
		g.Reclaims = append(others, reclaim)
		return true
	})
}

// CountWarmRemoval delays the filling of the warm pool if a request removes one of its machines that is new and has never
// served. i is the record from before the request.
func CountWarmRemoval(tx *fsm.Tx, i *autoscaling.Instance) {
	isNew := i.MachineID != "" && tx.Now().Sub(assess.RentalTime(i)) < assess.UsefulService
	if !i.Warm || i.Served || !assess.IsStaying(i) || !isNew {
		return
	}
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		waves := g.WarmRemovals.With(assess.RentalTime(i), tx.Now())
		if waves == g.WarmRemovals {
			return false
		}
		g.WarmRemovals = waves
		g.WarmRetryTime = max(g.WarmRetryTime, tx.Now().Add(placement.BackoffDelay(string(g.UID), waves.Count)))
		return true
	})
}
