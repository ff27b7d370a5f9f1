package proxmox

import (
	"context"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// A warm pool parks VMs: it shuts them down and keeps them for a later scale-out. A parked VM holds no memory, so its Proxmox
// node may have filled up since. Its memory is therefore reserved before it is powered on, so that no other launch counts on it.

// Resume implements cloud.Resumer.
func (p *platform) Resume(ctx context.Context, s cloud.Server) error {
	v, overview, err := p.locate(ctx, s.ID)
	if err != nil {
		return err
	}
	if err := v.checkUnlocked(); err != nil {
		return err
	}
	v.server = v.mark.server(cloud.Starting)
	if err := p.reserveMemory(overview, v); err != nil {
		return p.noteFailure(v.Node, v.mark, err)
	}
	err = p.powerOn(ctx, v)
	p.endResume(v)
	return p.noteFailure(v.Node, v.mark, err)
}

// reserveMemory counts a parked machine's memory as used on its node. With CheckMemory, it fails if too little is free.
func (p *platform) reserveMemory(s *overview, v vm) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	free, _ := p.load(s, v.mark)
	if p.settings.CheckMemory && free[v.Node] < v.mark.MemoryMiB {
		return providers.Errorf(providers.OutOfCapacity, phrase.NodeLacksRoom+": %d MiB, and the parked VM %d needs %d",
			v.Node, max(0, free[v.Node]), v.VMID, v.mark.MemoryMiB)
	}
	p.planned[v.mark.instance()] = v
	return nil
}

// endResume has the machine count as starting until it is next observed, and forgets the stop that has parked it.
func (p *platform) endResume(v vm) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.planned, v.mark.instance())
	delete(p.shutdowns, v.VMID)
	p.known[v.VMID] = v
}

// holdsMemory is false for a machine that has ended or is parked. Reading a VM's configuration clears its known state until the
// state is read too. A machine with the parked label may be off or resuming, so meanwhile it counts as it did before.
func (v vm) holdsMemory() bool {
	if v.server.State == "" && cloud.HasParkedLabel(v.mark.Labels) {
		return v.heldMemory
	}
	return v.server.State != cloud.Stopped
}
