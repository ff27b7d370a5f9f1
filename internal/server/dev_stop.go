package server

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/compute/process"
)

// exitPollPause is the time between two looks at a program that has had its stop signal.
const exitPollPause = 200 * time.Millisecond

// runsPrograms reports whether the provider's machines are containers or processes.
func runsPrograms(c providers.Compute) bool {
	_, isDocker := c.(*docker.Provider)
	_, isProcess := c.(*process.Provider)
	return isDocker || isProcess
}

// stopPrograms lets the programs of an ending --dev node finish their tasks and save their data, before they are removed.
// Each gets the signal and the time of a scale-in. A further Ctrl-C ends only the present wait, so that a worker that hangs
// costs no database its orderly stop.
func (n *Node) stopPrograms(fence providers.Fence, all []providers.Machine) {
	r := n.cluster.View().Reader
	for _, instances := range stopOrder(r, all) {
		ctx, cancel := context.WithCancel(context.Background())
		var stops sync.WaitGroup
		for _, i := range instances {
			stops.Go(func() { n.stopProgram(ctx, n.outside.compute[i.Provider], fence, r.Group(i.Group), i) })
		}
		stopped := make(chan struct{})
		go func() {
			stops.Wait()
			close(stopped)
		}()
		select {
		case <-stopped:
		case <-n.config.StopNow:
		}
		cancel()
		<-stopped
	}
}

// stopProgram returns when the program has ended or had its time. It sends no second signal, at which many workers abandon
// their task. The removal that follows reports what fails.
func (n *Node) stopProgram(ctx context.Context, c providers.Compute, fence providers.Fence, g *autoscaling.Group, i *autoscaling.Instance) {
	timeout := lifecycle.StopTimeout(i)
	mayBeBusy := lifecycle.MayBeBusy(g, i)
	if mayBeBusy {
		timeout = max(timeout, lifecycle.MaxBusyTime(g, i))
	}
	n.log.Info("waiting for an instance to stop; press Ctrl-C again to go on without it",
		"instance", i.ID, "group", g.Namespace+"/"+g.ID, "timeout", timeout)
	switch isStopping := i.Step == autoscaling.StepStop; {
	case isStopping && !lifecycle.NeedsSignal(i):
		n.awaitExit(ctx, i, timeout, func(context.Context) error { return nil })
	case isStopping, mayBeBusy:
		signal := func(ctx context.Context) error {
			return c.(providers.Signaller).Signal(ctx, fence, i.Host, string(i.ID))
		}
		n.awaitExit(ctx, i, timeout, signal)
	default:
		ctx, cancel := context.WithTimeout(ctx, timeout+devCleanUpTimeout)
		defer cancel()
		_ = c.Stop(ctx, fence, i.Host, string(i.ID), timeout)
	}
}

// awaitExit calls signal until that succeeds, and returns when the program has ended or the timeout has passed.
func (n *Node) awaitExit(ctx context.Context, i *autoscaling.Instance, timeout time.Duration, signal func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	isSent := false
	for {
		isSent = isSent || signal(ctx) == nil
		hasEnded, _ := n.outside.hasEnded(ctx, i) // the next look may succeed
		if hasEnded || providers.Pause(ctx, exitPollPause) != nil {
			return
		}
	}
}
