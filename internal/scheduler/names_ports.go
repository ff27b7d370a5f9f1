package scheduler

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	portTimeout = time.Second
	// firstTriesTime is how long a write waits for first tries. Only a host that is silent or far away needs longer.
	firstTriesTime = 50 * time.Millisecond
	// The pause between two tries of a closed port is a twentieth of the time that the instance has been in its state,
	// within these bounds. While its launch waits, launchPortPause is the longest.
	shortestPortPause = 100 * time.Millisecond
	launchPortPause   = 500 * time.Millisecond
	longestPortPause  = 30 * time.Second
)

// portProbe tries the ports of a ready instance until each has accepted one connection. It never tries an open port
// again, because some servers block clients whose connections end before the handshake.
type portProbe struct {
	since   time.Time // when the instance was found ready
	next    time.Time
	running bool // until the result is in the state
	tried   bool // a result is in the state
}

// probePorts starts the tries that are due, and forgets the instances that are no longer ready.
func (k *nameKeeper) probePorts(ctx context.Context, ns *namespaceNames, ready []plan.ReadyInstance) {
	probes := map[autoscaling.InstanceID]*portProbe{}
	for _, i := range ready {
		if len(i.Closed) == 0 && i.Naming != nil {
			continue
		}
		p := ns.probes[i.ID]
		if p == nil {
			p = &portProbe{since: time.Now()}
		}
		probes[i.ID] = p
		if p.running {
			continue
		}
		if i.Naming == nil || ns.isDue(p.next) {
			k.probe(ctx, ns, i, p)
		}
	}
	ns.probes = probes
}

// awaitsFirstTries lets instances that became ready together join the relays in one write. A site takes one write at a
// time, so the first result would otherwise hold up all others.
func (ns *namespaceNames) awaitsFirstTries() bool {
	for _, p := range ns.probes {
		if p.tried {
			continue
		}
		if ns.firstTriesEnd.IsZero() {
			ns.firstTriesEnd = time.Now().Add(firstTriesTime)
		}
		return !ns.isDue(ns.firstTriesEnd)
	}
	ns.firstTriesEnd = time.Time{}
	return false
}

func (k *nameKeeper) probe(ctx context.Context, ns *namespaceNames, i plan.ReadyInstance, p *portProbe) {
	p.running = true
	isFirst := i.Naming == nil
	if i.State != autoscaling.InService {
		isFirst = !p.tried // the launch shows why it waits
	}
	done := func() {
		p.running = false
		p.tried = true
		p.next = time.Now().Add(portPause(i.Instance, k.t.Now()))
	}
	k.t.calls.Go(func() {
		opened := k.tryPorts(ctx, i.Closed)
		switch {
		case ctx.Err() != nil:
		case len(opened) > 0 || isFirst:
			k.report(ns, func(tx *fsm.Tx) { reports.RecordOpenPorts(tx, i.Group, i.ID, opened) }, done)
		default:
			k.after(ns, done)
		}
	})
}

func portPause(i *autoscaling.Instance, now autoscaling.Time) time.Duration {
	longest := longestPortPause
	if i.State != autoscaling.InService {
		longest = launchPortPause
	}
	return min(max(now.Sub(i.StateTime)/20, shortestPortPause), longest)
}

// tryPorts returns the ports that accept a connection.
func (k *nameKeeper) tryPorts(ctx context.Context, targets []providers.NameTarget) (opened []int32) {
	accepted := make([]bool, len(targets))
	var tries sync.WaitGroup
	for n, target := range targets {
		k.dials <- struct{}{} // each try ends with ctx
		tries.Go(func() {
			defer func() { <-k.dials }()
			accepted[n] = k.t.Accepts(ctx, target.Address.String(), portTimeout) == nil
		})
	}
	tries.Wait()
	for n, target := range targets {
		if accepted[n] {
			opened = append(opened, target.Port)
		}
	}
	return opened
}

// hasSettled reports whether the instance's launch has waited long enough for its ports.
func (ns *namespaceNames) hasSettled(i plan.ReadyInstance) bool {
	if len(i.Closed) == 0 {
		return true
	}
	p := ns.probes[i.ID]
	return p.tried && !i.MustAccept && ns.isDue(p.since.Add(i.Wait))
}
