package explain

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	// endpointBatch is of how many instances a Watcher checks the endpoints in one call.
	endpointBatch = 500
	// watcherMemory is how long a Watcher trusts what it has found.
	watcherMemory = 2 * time.Minute
)

// Watcher returns the findings of one namespace again and again, at a lower cost than Findings. Checking the endpoints
// of an instance compares it with all others at its address, which takes longer than all other findings together. So
// only the first call checks all instances. Each later one checks the next batch, and those that had the finding.
type Watcher struct {
	last     autoscaling.Time
	unusable map[autoscaling.InstanceID]bool
	next     int // the position of the next batch among the instances
}

// Findings is like the function Findings.
func (w *Watcher) Findings(r fsm.Reader, namespace string, now autoscaling.Time) []Finding {
	isFresh := w.last != 0 && now.Sub(w.last).Abs() < watcherMemory
	unusable := map[autoscaling.InstanceID]bool{}
	count := 0
	f := &finder{Reader: r, now: now}
	f.endpoints = func(g *autoscaling.Group, i *autoscaling.Instance, add func(Finding)) {
		isInBatch := count >= w.next && count < w.next+endpointBatch
		count++
		if isFresh && !isInBatch && !w.unusable[i.ID] {
			return
		}
		f.unreachable(g, i, func(found Finding) {
			unusable[i.ID] = true
			add(found)
		})
	}
	found := f.inNamespace(namespace)
	w.last = now
	w.unusable = unusable
	w.next += endpointBatch
	if w.next >= count {
		w.next = 0
	}
	return found
}
