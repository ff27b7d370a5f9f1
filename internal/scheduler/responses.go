package scheduler

import (
	"maps"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// responses adds up what the balancers count for latency rules, until each rule takes its part.
type responses struct {
	mu      sync.Mutex
	byGroup map[autoscaling.UID]plan.Responses
}

// add adds the increase between two readings of the pools. What a process counted while it was silent is left out.
func (r *responses) add(v fsm.View, before, now map[poolKey]reading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, read := range now {
		for process, is := range read.processes {
			was, known := before[key].processes[process]
			if !known || was.Silent {
				continue
			}
			for group, counts := range is.Responses {
				r.addGroup(autoscaling.UID(group), process, was.Responses[group], counts)
			}
		}
	}
	maps.DeleteFunc(r.byGroup, func(uid autoscaling.UID, _ plan.Responses) bool {
		g := v.Group(uid)
		return g == nil || g.Latency == nil
	})
}

func (r *responses) addGroup(group autoscaling.UID, node string, was, is providers.Responses) {
	sum, known := r.byGroup[group]
	if !known {
		sum.ByInstance, sum.ByNode = map[string]scaling.Tally{}, map[string]float64{}
	}
	for id, counts := range is.ByInstance {
		if more := tallyBetween(was.ByInstance[id], counts); more.Requests > 0 {
			sum.ByInstance[id] = sum.ByInstance[id].Plus(more)
			sum.ByNode[node] += more.Requests
		}
	}
	witness := tallyBetween(was.Witness, is.Witness)
	sum.Witness = sum.Witness.Plus(witness)
	sum.ByNode[node] += witness.Requests
	if r.byGroup == nil {
		r.byGroup = map[autoscaling.UID]plan.Responses{}
	}
	r.byGroup[group] = sum
}

func tallyBetween(was, is providers.ResponseCounts) scaling.Tally {
	if hasRestarted := is.Requests < was.Requests || is.Slow < was.Slow || is.Failed < was.Failed; hasRestarted {
		was = providers.ResponseCounts{}
	}
	return scaling.Tally{
		Requests: float64(is.Requests - was.Requests), Slow: float64(is.Slow - was.Slow),
		Failed: float64(is.Failed - was.Failed),
	}
}

func (r *responses) take(group autoscaling.UID) plan.Responses {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer delete(r.byGroup, group)
	return r.byGroup[group]
}
