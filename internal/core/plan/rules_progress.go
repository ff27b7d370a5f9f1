package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Progress returns the course of the load, if the leader watches the group's workers.
func (s *Rules) Progress() autoscaling.Progress { return s.progress }

// nextProgress adds the newest samples. A source whose last poll has failed has no number, however new its sample is.
func (s *Rules) nextProgress(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, in AlarmInputs) autoscaling.Progress {
	if !assess.WatchesWorkers(r, g) {
		return autoscaling.Progress{}
	}
	load := 0.0
	for _, rule := range s.rules {
		if rule.Load == nil || !rule.IsActive() {
			continue
		}
		o := Observe(r, g, rule, now, in)
		if !o.Known || in.queryFailure(g, &rule.Load.Metric) != "" {
			return autoscaling.Progress{}
		}
		load += o.Value
	}
	return s.progress.WithLoad(load, now)
}
