package scheduler

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// clientsBetween returns what all pools have given each instance between two readings.
func clientsBetween(before, now map[poolKey]reading) map[autoscaling.InstanceID]autoscaling.Clients {
	all := map[autoscaling.InstanceID]autoscaling.Clients{}
	add := func(id autoscaling.InstanceID, open, rate float64) {
		all[id] = autoscaling.Clients{Open: all[id].Open + open, Rate: all[id].Rate + rate}
	}
	for key, read := range now {
		seconds := max(read.at.Sub(before[key].at), minTrafficInterval).Seconds()
		for name, is := range read.processes {
			for id, open := range is.OpenOn {
				add(autoscaling.InstanceID(id), float64(open), 0)
			}
			for group, was := range before[key].processes[name].Queues {
				for id, responses := range increases(was.Good, is.Queues[group].Good) {
					add(id, 0, responses/seconds)
				}
				for id, responses := range increases(was.Errors, is.Queues[group].Errors) {
					add(id, 0, responses/seconds)
				}
			}
		}
	}
	return all
}

// increases yields by how much the count of each instance has risen. One that has started again is left out.
func increases(was, is map[string]uint64) iter.Seq2[autoscaling.InstanceID, float64] {
	return func(yield func(autoscaling.InstanceID, float64) bool) {
		for id, count := range is {
			if count > was[id] && !yield(autoscaling.InstanceID(id), float64(count-was[id])) {
				return
			}
		}
	}
}
