package main

import (
	"time"

	"github.com/asctl/as/bench/hpamodel"
	"github.com/asctl/as/internal/simulate"
)

// The defaults of KEDA.
const (
	kedaPolling  = 30 * time.Second
	kedaCooldown = 5 * time.Minute
)

// keda is a model of a ScaledObject's documented behaviour, with a target of one task for each pod. KEDA scales between
// 0 and 1, and the Horizontal Pod Autoscaler above that. The grace period outlasts every task.
type keda struct {
	hpa        hpamodel.Autoscaler
	lastActive time.Duration
}

func newKEDA(window time.Duration) *keda {
	return &keda{hpa: hpamodel.Autoscaler{Tolerance: hpamodel.DefaultTolerance, Window: window}}
}

func (k *keda) Decide(ws *simulate.Workers) {
	replicas := len(ws.Counted)
	if ws.Now%kedaPolling == 0 {
		replicas = k.activate(ws, replicas)
	}
	if ws.Now%hpamodel.Period == 0 && replicas > 0 {
		wanted := k.hpa.Sync(float64(ws.Backlog()), 1, int32(replicas), int32(replicas))
		replicas = max(1, min(int(wanted), dayMaxSize))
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
		*k = *newKEDA(k.hpa.Window)
		return 0
	}
	return replicas
}
