package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// decideWarm adds the decisions about the group's warm pool, and about warm instances that use up its quota.
func (l *look) decideWarm(outside Outside) {
	group, replaces := l.g.UID, l.upkeep.NeedsSurge(&l.refresh)
	parking := upkeep.Parking{Modes: outside.ParkModes, NeedsReadiness: outside.NeedsReadiness}
	due, wake := upkeep.WarmDue(l.r, l.g, l.now, parking)
	if due {
		l.try("warm pool", func(tx *fsm.Tx, _ control.Operations) error { return upkeep.KeepWarm(tx, group, parking) })
	}
	l.wakeAt(wake)
	if len(upkeep.PreemptionVictims(l.r, l.g, l.now, replaces)) > 0 {
		l.decide("quota", func(tx *fsm.Tx) { upkeep.Preempt(tx, group, replaces) })
	}
}

// ParkModes returns the modes in which a compute provider, which may be nil, parks machines.
func ParkModes(compute providers.Compute) (modes []autoscaling.ParkMode) {
	if parker, ok := compute.(providers.Parker); ok {
		for _, m := range parker.ParkModes() {
			modes = append(modes, autoscaling.ParkMode(m))
		}
	}
	return modes
}
