package scheduler

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// reachTimeout bounds a witness's listing. It leaves time for the engine after a slow login.
	reachTimeout = 15 * time.Second
	// reachPause is the least time between two listings of a host, and reachExpiry is how long a result holds.
	reachPause  = 5 * time.Second
	reachExpiry = 20 * time.Second
	// maxQueuedReaches bounds the listings that wait for Run. The leader asks again about the others.
	maxQueuedReaches = 64
)

// Witness tells the leader whether this node reaches the engine of a host. It runs on every node, and lists a host only
// while the leader asks about it.
type Witness struct {
	compute map[string]providers.Compute
	view    func() fsm.View
	queue   chan hostName

	mu       sync.Mutex
	attempts map[hostName]reachAttempt
}

type hostName struct{ provider, id string }

// reachAttempt has the listing of a host that is under way, and the result of the one before.
type reachAttempt struct {
	began  time.Time // zero: no listing is under way
	ended  time.Time
	result autoscaling.Reach
}

func (a reachAttempt) hasResult() bool { return time.Since(a.ended) < reachExpiry }

// NewWitness returns the witness of a node with these providers and this state. It starts nothing.
func NewWitness(compute map[string]providers.Compute, view func() fsm.View) *Witness {
	return &Witness{
		compute: compute, view: view,
		queue: make(chan hostName, maxQueuedReaches), attempts: map[hostName]reachAttempt{},
	}
}

// Reach returns the result of the host's latest listing, and has the next one started. It does not wait, because the
// question shares its connection with the nodes' pings.
func (w *Witness) Reach(provider, host string) autoscaling.Reach {
	name := hostName{provider, host}
	w.mu.Lock()
	defer w.mu.Unlock()
	a := w.attempts[name]
	if a.began.IsZero() && time.Since(a.ended) >= reachPause {
		select {
		case w.queue <- name:
			a.began = time.Now()
			w.attempts[name] = a
		default:
		}
	}
	switch {
	case a.hasResult():
		return a.result
	case !a.began.IsZero() && time.Since(a.began) > reachTimeout: // the provider does not return
		return autoscaling.ReachFailed
	}
	return autoscaling.ReachPending
}

// Run lists the hosts that the leader asks about, until ctx ends.
func (w *Witness) Run(ctx context.Context) error {
	var listings sync.WaitGroup
	defer listings.Wait()
	for {
		select {
		case <-ctx.Done():
			return nil
		case name := <-w.queue:
			listings.Go(func() { w.record(name, w.list(ctx, name)) })
		}
	}
}

func (w *Witness) list(ctx context.Context, name hostName) autoscaling.Reach {
	v := w.view()
	compute := w.compute[name.provider]
	h := v.Host(name.provider, name.id)
	if compute == nil || h == nil || v.Cluster() == nil {
		return autoscaling.ReachFailed
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	if _, err := providers.HostsOf(ctx, compute); err != nil { // as on the leader, a provider learns its hosts first
		return autoscaling.ReachFailed
	}
	listing, err := compute.List(ctx, name.id, string(v.Cluster().ID))
	if err != nil || text.Line(listing.Store) != h.Store {
		return autoscaling.ReachFailed
	}
	return autoscaling.ReachSucceeded
}

func (w *Witness) record(name hostName, result autoscaling.Reach) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.attempts, func(_ hostName, a reachAttempt) bool { return a.began.IsZero() && !a.hasResult() })
	w.attempts[name] = reachAttempt{ended: time.Now(), result: result}
}
