package docker

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

const (
	// graveLife is how long the ledger of an instance without a container is kept. No call of a deposed leader lasts so
	// long.
	graveLife = 15 * time.Minute
	// sweepInterval is the shortest time between two sweeps.
	sweepInterval = time.Minute
)

// sweep removes ledgers that no call will read: those of instances and containers that are gone. What fails is done by
// a later sweep.
func (e *engine) sweep(ctx context.Context, containers []container.Summary) {
	e.mu.Lock()
	due := time.Since(e.swept) >= sweepInterval
	if due {
		e.swept = time.Now()
	}
	e.mu.Unlock()
	if !due {
		return
	}
	e.sweepKept(ctx, time.Now())
	e.sweepLeftovers(ctx)
	r, err := e.records(ctx, labelLedger)
	if err != nil {
		return
	}
	e.rememberLedgers(r)
	for _, volume := range r.outdated(containers, time.Now()) {
		_, _ = e.client().VolumeRemove(ctx, volume, client.VolumeRemoveOptions{})
	}
}

// outdated returns the volumes of the ledgers that may go.
func (r records) outdated(containers []container.Summary, now time.Time) []string {
	needed := map[string]bool{}
	for _, c := range containers {
		needed[c.ID], needed[c.Labels[labelInstance]], needed[c.Labels[labelPull]] = true, true, true
		needed[signalPrefix+c.ID] = true
		if claim, ok := r.last(c.ID); ok {
			needed[claim.instance] = true // it may have released the container
		}
	}
	var volumes []string
	for key, ledger := range r.ledgers {
		life := graveLife
		if strings.HasPrefix(key, pullPrefix) {
			life = pullLife
		}
		if needed[key] || now.Sub(ledger[len(ledger)-1].created) < life {
			continue
		}
		for _, n := range slices.Backward(ledger) { // a ledger is read from its beginning
			volumes = append(volumes, n.volume)
		}
	}
	return volumes
}
