package server

import (
	"context"
	"time"
)

// delayStop gives a balancer or a virtual address in front of the pools time to turn away from this node. Their
// ready-path fails meanwhile, and all components still run, so the targets stay current. ctx is that of Run: a node that
// stops for a failure does not wait, since its targets may be outdated.
func (n *Node) delayStop(ctx context.Context) {
	var delay time.Duration
	for _, e := range n.outside.edges {
		delay = max(delay, e.Server.AnnounceStop())
	}
	if delay == 0 || ctx.Err() == nil {
		return
	}
	n.log.Info("serving the pools until the stop delay is over, or a second signal comes", "delay", delay)
	over := time.After(delay)
	n.handOver()
	select {
	case <-over:
	case <-n.config.StopNow:
	}
}
