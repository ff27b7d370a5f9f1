package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// Glance looks only at the given instances of a group, which have changed. It returns what they
// need at once: effects on their machines, and the beginning of their launches. Everything else
// is left to Look, which takes long in a large group. That includes all launches if they may have to
// wait after early failures, since only a look at all instances tells.
func Glance(r fsm.Reader, group autoscaling.UID, now autoscaling.Time, changed []autoscaling.InstanceID) *Pass {
	g, p := r.Group(group), &Pass{}
	if g == nil || g.State == autoscaling.GroupDeleted {
		return p
	}
	l := look{pass: p, r: r, g: g, now: now}
	if r.Counts(group).ByState[autoscaling.Initial] > 0 && !upkeep.MayHoldLaunches(r, g) {
		l.admission = upkeep.AdmissionOf(r, g, now, l.survey)
	}
	for _, id := range changed {
		switch i := r.Instance(group, id); {
		case i == nil, id.IsJob():
		case i.State == autoscaling.Initial:
			l.admit(i)
		default:
			l.addMachine(i)
		}
	}
	l.decideInstances(1)
	p.Portions = upkeep.PortionsDue(r, group, now)
	return p
}
