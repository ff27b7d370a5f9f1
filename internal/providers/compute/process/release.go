package process

import (
	"context"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Release releases the process in one step, with a change of the record. The entry stays while the process runs. It
// keeps the machine's name and working directory, and keeps its address from being reused.
func (p *Provider) Release(ctx context.Context, fence providers.Fence, _, instance string) error {
	f, found, done, err := p.enter(ctx, fence, instance)
	if isRemoved(err) {
		return p.raise(ctx, fence, instance)
	}
	if err != nil {
		return err
	}
	defer done()
	if !found {
		err := writeJSON(p.paths.tombstone(instance), tombstone{mark: markOf(fence), RemoveTime: time.Now().UTC()})
		return asUnavailable(err, "release %s", instance)
	}
	p.step("release admitted")
	p.unpark(&f) // no later call could continue it
	f.record.ReleaseTime, f.record.Halted = time.Now().UTC(), true
	if err := writeJSON(p.paths.instance(instance, recordFile), f.record); err != nil {
		return asUnavailable(err, "release %s", instance)
	}
	p.step("release recorded")
	return nil
}

// homes returns the entries that are needed by instances that adopted their machines.
func (p *Provider) homes(names []string) map[string]bool {
	homes := make(map[string]bool)
	for _, name := range names {
		if f, found, err := p.cache.read(p, name); err == nil && found && f.record.live() && f.record.home() != name {
			homes[f.record.home()] = true
		}
	}
	return homes
}

// sweepReleased removes the entry of a released machine that has ended.
func (p *Provider) sweepReleased(ctx context.Context, instance string) error {
	release, err := p.passToSweep(ctx, instance)
	if err != nil {
		return err
	}
	defer release()
	done, err := p.adoptionGate(ctx, instance) // no other call can adopt it meanwhile
	if err != nil {
		return err
	}
	defer done()
	f, found, err := p.read(instance)
	if err != nil || !found || !f.record.released() || f.record.removed() {
		return err
	}
	if ended, err := p.ended(instance, f); err != nil || !ended {
		return err
	}
	names, err := p.instances()
	if err != nil || p.homes(names)[instance] {
		return err
	}
	f.record.RemoveTime = time.Now().UTC()
	if err := writeJSON(p.paths.instance(instance, recordFile), f.record); err != nil {
		return err
	}
	p.step("released buried")
	trash, err := p.bury(instance, f.record)
	if err == nil {
		p.discard(trash)
	}
	return err
}

// ended reports whether no process of the machine runs or can start.
func (p *Provider) ended(instance string, f files) (bool, error) {
	if f.run != nil {
		return !p.alive(f.run.identity), nil
	}
	return p.idle(instance)
}
