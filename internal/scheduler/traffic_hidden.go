package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
)

// addHiddenQueue adds metrics.HiddenQueue to values, if a node reports that requests wait inside the group's instances.
func addHiddenQueue(values map[string]float64, now map[poolKey]reading, g *autoscaling.Group) {
	for _, b := range g.Balancers {
		for _, process := range now[poolKey{b.Provider, b.Pool}].processes {
			if q := process.Queues[string(g.UID)]; q.Hidden > 0 {
				values[metrics.HiddenQueue] = max(values[metrics.HiddenQueue], float64(q.Parallel))
			}
		}
	}
}
