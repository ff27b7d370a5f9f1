package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// UnpassedChecks implements explain.UnpassedChecks. A node that does not lead has seen no check pass.
func (s *Scheduler) UnpassedChecks(r fsm.Reader, g *autoscaling.Group) map[autoscaling.InstanceID]string {
	unpassed := map[autoscaling.InstanceID]string{}
	for _, share := range plan.Shares(r, g.UID) {
		pool, isBuiltIn := s.Balancers[share.Key.Provider].(providers.PassReporter)
		for _, target := range share.Targets {
			if isBuiltIn && !target.Drain && !pool.HasPassed(share.Key.Name, target) {
				unpassed[autoscaling.InstanceID(target.Instance)] = "the check of pool " + share.Key.Name
			}
		}
	}
	t := s.current.Load()
	for i := range r.Instances(g.UID) {
		check, isProbed := probeCheckOf(r, g, i)
		hasPassed := t != nil && t.prober.hasPassed(i, check)
		if isProbed && !hasPassed {
			unpassed[i.ID] = "its probe"
		}
	}
	return unpassed
}
