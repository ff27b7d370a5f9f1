package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// Rests reports whether Look would find nothing to do in a paused group, which has no instances
// then. It costs much less than Look.
func Rests(r fsm.Reader, group autoscaling.UID) bool {
	g := r.Group(group)
	if g == nil || g.State != autoscaling.GroupPaused || g.Configuration.ID == "" || len(g.Conditions) > 0 || g.Refresh.Runs() ||
		g.Refresh.IsOnTrial() || r.Counts(group).InstancesAndJobs() > 0 || upkeep.FitDue(g) || g.HostGroup != nil || g.Latency != nil ||
		g.DemandSize != nil || g.Growth != nil || len(g.FreedPlaces) > 0 || g.StarvedStart != nil ||
		upkeep.PortionsDue(r, group, 0) { // a paused group waits for no host, so the time does not matter
		return false
	}
	for range r.ScheduledTasks(group) {
		return false
	}
	return true
}

// IsEmpty reports whether the pass found nothing to do, now or later.
func (p *Pass) IsEmpty() bool {
	return len(p.Decisions)+len(p.Machines)+len(p.Shares)+len(p.Probes) == 0 && !p.Portions && !p.Held && p.Wake == 0 &&
		p.Overdue == [autoscaling.StateCount]int32{} && len(p.Commands) == 0
}
