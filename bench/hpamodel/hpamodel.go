// Package hpamodel is a model of the arithmetic of Kubernetes' Horizontal Pod Autoscaler. `make bench-hpa` checks it
// against the real controller.
package hpamodel

import (
	"math"
	"time"
)

// The defaults of the controller.
const (
	Period           = 15 * time.Second
	DefaultWindow    = 5 * time.Minute
	DefaultTolerance = 0.1
)

// Autoscaler is one HPA. It has a `behavior` unless its window is the default.
type Autoscaler struct {
	Tolerance float64
	Window    time.Duration // of the stabilization of scale-downs

	syncs      int
	candidates []recommendation // of the window; each is newer and lower than the one before
}

type recommendation struct {
	sync     int
	replicas int32
}

// Sync is called once a period, and returns the new number of replicas. Each should have the target's share of the
// total, which the measured ones report.
func (a *Autoscaler) Sync(total, target float64, replicas, measured int32) int32 {
	wanted := replicas
	if total > (1+a.Tolerance)*target*float64(replicas) || total < (1-a.Tolerance)*target*float64(measured) {
		wanted = int32(math.Ceil(total / target))
	}
	highest := a.remember(wanted)
	switch {
	case a.Window == DefaultWindow: // it also grows towards a recommendation that has passed
		return min(highest, max(2*replicas, 4))
	case wanted > replicas:
		return min(wanted, max(2*replicas, replicas+4))
	}
	return min(replicas, highest)
}

// remember adds a recommendation, and returns the highest of the window.
func (a *Autoscaler) remember(replicas int32) int32 {
	a.syncs++
	n := len(a.candidates)
	for n > 0 && a.candidates[n-1].replicas <= replicas {
		n--
	}
	a.candidates = append(a.candidates[:n], recommendation{a.syncs, replicas})
	if a.syncs-a.candidates[0].sync >= max(1, int(a.Window/Period)) {
		a.candidates = a.candidates[:copy(a.candidates, a.candidates[1:])]
	}
	return a.candidates[0].replicas
}
