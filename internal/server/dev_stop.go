package server

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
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

// stopOrder returns the instances that stop together, each before those that it may need. The state does not have
// depends_on, but an apply creates the groups in its order. So the workers come first, and then one group at a time, the newest
// first. Those that keep data come last, also if they were added later.
func stopOrder(r fsm.Reader, all []providers.Machine) [][]*autoscaling.Instance {
	var workers []*autoscaling.Instance
	servers := map[autoscaling.UID][]*autoscaling.Instance{}
	for _, m := range all {
		switch i := r.FindInstance(autoscaling.InstanceID(m.Instance)); {
		case i == nil || i.OnlyReleased():
		case isWorker(r, i):
			workers = append(workers, i)
		default:
			servers[i.Group] = append(servers[i.Group], i)
		}
	}
	var stateless, stateful [][]*autoscaling.Instance
	newestFirst := func(a, b autoscaling.UID) int { return cmp.Compare(r.Group(b).CreateTime, r.Group(a).CreateTime) }
	for _, group := range slices.SortedFunc(maps.Keys(servers), newestFirst) {
		if r.Group(group).Exclusive {
			stateful = append(stateful, servers[group])
		} else {
			stateless = append(stateless, servers[group])
		}
	}
	return slices.Concat([][]*autoscaling.Instance{workers}, stateless, stateful)
}

// isWorker includes each instance that accepts no connections, which no other can need.
func isWorker(r fsm.Reader, i *autoscaling.Instance) bool {
	ports := i.OpenPorts()
	if i.Naming == nil { // nothing has tried them
		ports = lifecycle.NamedPorts(r, i)
	}
	return len(ports) == 0 || r.Group(i.Group).BusyCheckOf(i) != nil
}
