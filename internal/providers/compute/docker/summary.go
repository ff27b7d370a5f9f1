package docker

import (
	"context"
	"maps"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// failureMemory is how long the reason is remembered for which a running container fails its check.
const failureMemory = 10 * time.Second

// inspection is what a container was found to be when its summary did not say enough.
type inspection struct {
	owner   entry
	status  container.ContainerState
	time    time.Time
	machine providers.Machine
}

// isPlain reports whether the summary says all about a container, so that a listing makes no call for it.
func (e *engine) isPlain(c container.Summary) bool {
	check := listedCheck(c)
	mayNeverRun := check == providers.CheckStarting && e.podman.Load()
	return c.State == container.StateRunning && check != providers.CheckFailing && !mayNeverRun && !isJob(c.Labels)
}

// isBeingStarted reports whether this node waits for the container's first start. An inspection would wait for it too.
func (e *engine) isBeingStarted(c container.Summary) bool {
	_, isStarting := e.starting.Load(c.ID)
	return isStarting && c.State == container.StateCreated
}

// holds reports whether the inspection is still valid. A container that is listed as created may run: the engine has
// started it while its disk was full.
func (i inspection) holds(c ownedContainer) bool {
	switch {
	case i.owner != c.owner, i.status != c.State, c.State == container.StateCreated:
		return false
	case i.machine.Check == providers.CheckNeverRuns:
		return listedCheck(c.Summary) == providers.CheckStarting
	case i.machine.State == providers.MachineRunning:
		return i.machine.Check == providers.CheckFailing && time.Since(i.time) < failureMemory
	}
	return true
}

// summarize returns a listed container as a machine.
func (e *engine) summarize(ctx context.Context, c ownedContainer) (providers.Machine, error) {
	if e.isPlain(c.Summary) || e.isBeingStarted(c.Summary) {
		return e.listed(c, c.State), nil
	}
	e.mu.Lock()
	known := e.inspected[c.ID]
	e.mu.Unlock()
	if known.holds(c) {
		return known.machine, nil
	}
	found, err := e.inspect(ctx, c.ID)
	switch {
	case err != nil:
		return providers.Machine{}, err
	case found == nil && c.State == container.StateCreated:
		// Before version 23, Docker lists a container that it is still creating, and cannot inspect it yet. If it was
		// removed instead, the next listing lacks it.
		return e.listed(c, c.State), nil
	case found == nil:
		m := e.listed(c, container.StateRemoving)
		m.Message = string(removed)
		return m, nil
	}
	owner, err := e.withLatestPark(ctx, found, c.owner)
	if err != nil {
		return providers.Machine{}, err
	}
	m, err := e.report(ctx, found, owner)
	if err != nil {
		return providers.Machine{}, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.inspected == nil {
		e.inspected = map[string]inspection{}
	}
	e.inspected[c.ID] = inspection{owner, found.State.Status, time.Now(), m}
	return m, nil
}

// listed returns the machine that a summary describes, in that state.
func (e *engine) listed(c ownedContainer, state container.ContainerState) providers.Machine {
	m := e.machine(c.ID, c.Created, state, c.owner)
	m.Group = groupOf(c.Labels, c.owner)
	describeImage(&m, c.ImageID, c.Labels)
	if c.NetworkSettings != nil {
		m.Addresses = addresses(container.NetworkMode(c.HostConfig.NetworkMode), c.NetworkSettings.Networks)
	}
	if m.State == providers.MachineRunning {
		m.Check = listedCheck(c.Summary)
	}
	share(&m, c.Labels, c.Ports)
	return m
}

// forget drops what is remembered of containers that are gone, or that have been stopped or started.
func (e *engine) forget(listed []ownedContainer) {
	runs, inspected := map[string]bool{}, map[string]bool{}
	for _, c := range listed {
		runs[c.ID], inspected[c.ID] = c.State == container.StateRunning, !e.isPlain(c.Summary)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.inspected, func(id string, _ inspection) bool { return !inspected[id] })
	maps.DeleteFunc(e.kills, func(id string, _ []int64) bool {
		_, isListed := runs[id]
		return !isListed
	})
	maps.DeleteFunc(e.meters, func(id string, _ *meter) bool { return !runs[id] })
}
