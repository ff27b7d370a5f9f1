package server

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
	v1 "github.com/asctl/as/internal/rpc/v1"
)

// lookedAt is the result of an inspection and its time.
type lookedAt struct {
	status assess.MachineStatus
	time   time.Time
}

// machineMemory is how long an inspection counts. The request that it was made for is decided at once; a later request
// inspects again.
const machineMemory = 10 * time.Second

// machineLookers bounds the inspections of one request that run at a time.
const machineLookers = 8

// Machine returns the result of the last inspection. Unlike a pool, a machine that was not inspected cannot be used.
func (p *platform) Machine(provider, machineID string) assess.MachineStatus {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if seen, ok := p.machines[v1.MachineRef{Provider: provider, MachineID: machineID}]; ok && time.Since(seen.time) < machineMemory {
		return seen.status
	}
	return assess.MachineStatus{
		Reason: autoscaling.DependencyMissing, Problem: note.MachineLate(provider, machineID),
	}
}

// lookAtMachines inspects the machines that a request attaches.
func (p *platform) lookAtMachines(ctx context.Context, refs []v1.MachineRef) {
	var looking sync.WaitGroup
	tickets := make(chan struct{}, machineLookers)
	for _, ref := range refs {
		tickets <- struct{}{}
		looking.Go(func() {
			defer func() { <-tickets }()
			p.lookAtMachine(ctx, ref)
		})
	}
	looking.Wait()
}

func (p *platform) lookAtMachine(ctx context.Context, ref v1.MachineRef) {
	m, err := p.inspect(ctx, ref)
	m = m.Clean()
	if ctx.Err() != nil {
		return // the time ran out, which says nothing about the machine
	}
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	for old, seen := range p.machines {
		if now.Sub(seen.time) >= machineMemory {
			delete(p.machines, old)
		}
	}
	p.machines[ref] = lookedAt{plan.Inspected(ref.Provider, ref.MachineID, m, err), now}
}

func (p *platform) inspect(ctx context.Context, ref v1.MachineRef) (m providers.Machine, err error) {
	defer func() {
		if v := recover(); v != nil { // a panic fails the inspection, not the node
			err = providers.Errorf(providers.Unavailable, "internal error during the inspection of the machine: %v", v)
		}
	}()
	compute, ok := p.outside.compute[ref.Provider]
	if !ok {
		return providers.Machine{}, providers.Errorf(providers.Unavailable, "compute provider %q does not exist", ref.Provider)
	}
	adopter, ok := compute.(providers.Adopter)
	if !ok {
		return providers.Machine{}, providers.Errorf(providers.Unavailable, "provider %q cannot adopt existing machines", ref.Provider)
	}
	return adopter.Inspect(ctx, "", ref.MachineID)
}
