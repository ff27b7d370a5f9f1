package docker

import (
	"context"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// holding is what an engine has of an instance.
type holding struct {
	container *container.InspectResponse // nil: the instance has none now
	first     entry                      // the labels of the container that was made for the instance
	ledger    []entry
	// unwritable is set if decide has accepted the fence, but the disk has not taken the entry.
	unwritable bool
}

// last returns the entry that counts. It is empty if the engine knows nothing of the instance.
func (h *holding) last() entry {
	if len(h.ledger) > 0 {
		return h.ledger[len(h.ledger)-1]
	}
	return h.first
}

// containerName returns the name of the container that is made for an instance.
func containerName(instance string) string { return "as-" + instance }

// look reads what the engine has of the instance.
func (e *engine) look(ctx context.Context, instance string) (holding, error) {
	var h holding
	made, err := e.inspect(ctx, containerName(instance))
	if err != nil {
		return h, err
	}
	if made != nil {
		if h.first = entryOf(made.Config.Labels); h.first.instance != instance {
			return h, providers.Errorf(providers.Conflict, "host %s: container %s was not made by the service",
				e.host, containerName(instance))
		}
		h.container = made
	}
	if h.ledger, err = e.ledger(ctx, instance); err != nil {
		return h, err
	}
	switch last := h.last(); {
	case last.end == released:
		h.container = nil
	case last.machine != "":
		h.container, err = e.adopted(ctx, last)
	}
	return h, err
}

// adopted returns the container that the entry names, or nil if the instance did not get it or it is gone.
func (e *engine) adopted(ctx context.Context, n entry) (*container.InspectResponse, error) {
	claims, err := e.ledger(ctx, n.machine)
	if err != nil || len(claims) == 0 || claims[len(claims)-1].instance != n.instance {
		return nil, err
	}
	return e.inspect(ctx, n.machine)
}

// admit checks the fence of a call about the instance, and writes it down if it is that of a new leader.
func (e *engine) admit(ctx context.Context, fence providers.Fence, instance string) (holding, error) {
	return e.decide(ctx, fence, instance, func(holding, *entry) error { return nil })
}

// decide writes the entry that change makes of the last one, unless it changes nothing. It calls change again if
// another call was faster.
func (e *engine) decide(
	ctx context.Context, fence providers.Fence, instance string, change func(holding, *entry) error,
) (holding, error) {
	for { // each round that is lost adds an entry to the ledger
		h, err := e.look(ctx, instance)
		if err == nil {
			err = h.check(fence, instance)
		}
		if err != nil {
			return h, err
		}
		last := h.last()
		next := entry{instance, fence.Cluster, fence.Incarnation, fence.Epoch, last.machine, last.end, last.park}
		if err := change(h, &next); err != nil {
			return h, err
		}
		if next == last || last == (entry{}) && next.machine == "" && next.end == "" {
			return h, nil
		}
		if won, err := e.write(ctx, instance, len(h.ledger), next); won || err != nil {
			h.ledger, h.unwritable = append(h.ledger, next), isDiskFault(err)
			return h, err
		}
	}
}

// check returns an error if the instance belongs to another cluster or a newer leader has made a call about it. After
// the first call of a new incarnation, the leaders of the former ones are refused.
func (h *holding) check(fence providers.Fence, instance string) error {
	last := h.last()
	stale := fence.Check(last.incarnation, last.epoch)
	switch {
	case last == entry{}:
		return nil
	case last.cluster != fence.Cluster:
		return providers.Errorf(providers.Conflict, "instance %s belongs to cluster %q", instance, last.cluster)
	case stale != nil:
		return providers.Errorf(providers.StaleEpoch, "instance %s: %w", instance, stale)
	case last.incarnation == fence.Incarnation:
		return nil
	}
	for _, n := range append(h.ledger, h.first) {
		if n.incarnation == fence.Incarnation {
			return providers.Errorf(providers.StaleEpoch, "instance %s: the cluster's state was restored since then", instance)
		}
	}
	return nil
}

// current returns the instance's container after a check of the fence. It returns StaleEpoch if the instance gave up
// its container, and NotFound if it never had one or lost it.
func (e *engine) current(ctx context.Context, fence providers.Fence, instance string) (holding, error) {
	return e.currentAfter(ctx, fence, instance, func(holding, *entry) error { return nil })
}

// currentAfter is current after a decision; see decide.
func (e *engine) currentAfter(
	ctx context.Context, fence providers.Fence, instance string, change func(holding, *entry) error,
) (holding, error) {
	h, err := e.decide(ctx, fence, instance, change)
	switch {
	case err != nil:
		return h, err
	case h.last().end != "":
		return h, gaveUp(instance, h.last().end)
	case h.container == nil:
		return h, providers.Errorf(providers.NotFound, "host %s: instance %s has no container", e.host, instance)
	}
	return h, nil
}

func gaveUp(instance string, how end) error {
	return providers.Errorf(providers.StaleEpoch, "instance %s was %s", instance, how)
}
