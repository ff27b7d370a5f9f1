package main

import (
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/simulate"
)

// The defaults of KEDA and of the Horizontal Pod Autoscaler.
const (
	kedaPolling  = 30 * time.Second
	kedaCooldown = 5 * time.Minute
	hpaPeriod    = 15 * time.Second
	hpaWindow    = 5 * time.Minute
	hpaTolerance = 0.1
)

// keda is a model of a ScaledObject's documented behaviour, with a target of one task for each pod. KEDA scales between
// 0 and 1, and the Horizontal Pod Autoscaler above that. The grace period outlasts every task.
type keda struct {
	window      time.Duration // of the stabilization of scale-downs
	lastActive  time.Duration
	recommended []int // in the window
}

func (k *keda) Decide(ws *simulate.Workers) {
	replicas := len(ws.Counted)
	if ws.Now%kedaPolling == 0 {
		replicas = k.activate(ws, replicas)
	}
	if ws.Now%hpaPeriod == 0 && replicas > 0 {
		replicas = k.autoscale(ws.Backlog(), replicas)
	}
	for len(ws.Counted) < replicas {
		ws.Launch()
	}
	ws.Stop(ws.Counted[replicas:], simulate.LongestTask) // a ReplicaSet deletes pending pods first, and then the newest
}

func (k *keda) activate(ws *simulate.Workers, replicas int) int {
	switch {
	case ws.Backlog() > 0:
		k.lastActive = ws.Now
		return max(replicas, 1)
	case ws.Now-k.lastActive >= kedaCooldown:
		k.recommended = nil
		return 0
	}
	return replicas
}

func (k *keda) autoscale(backlog, replicas int) int {
	wanted := backlog
	if math.Abs(float64(backlog)/float64(replicas)-1) <= hpaTolerance {
		wanted = replicas
	}
	k.recommended = append(k.recommended, wanted)
	if len(k.recommended) > int(k.window/hpaPeriod) {
		k.recommended = k.recommended[1:]
	}
	if wanted > replicas {
		return min(wanted, max(2*replicas, replicas+4), dayMaxSize)
	}
	return max(1, min(replicas, slices.Max(k.recommended)))
}
