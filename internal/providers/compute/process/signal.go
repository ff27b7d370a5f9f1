package process

import (
	"context"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

var _ providers.Signaller = (*Provider)(nil)

// Signal implements providers.Signaller. A full disk takes no record, and must not keep the process that fills it from
// ending.
func (p *Provider) Signal(ctx context.Context, fence providers.Fence, _, instance string) error {
	found, err := p.forbidStart(ctx, fence, instance)
	isMissing := err == nil && !found
	if isRemoved(err) || isMissing {
		return nil
	}
	if err != nil && !isFull(err) {
		return err
	}
	if _, err := p.awaitStarter(ctx, instance); err != nil {
		return asUnavailable(err, "signal %s", instance)
	}
	return asUnavailable(p.signalOnce(ctx, instance), "signal %s", instance)
}

// signalOnce records the signal and then sends it, both under the gate.
func (p *Provider) signalOnce(ctx context.Context, instance string) error {
	release, err := p.pass(ctx, instance)
	if err != nil {
		return err
	}
	defer release()
	f, found, err := p.read(instance)
	isDue := found && f.run != nil && f.record.live() && !f.record.Signalled
	if err != nil || !isDue {
		return err
	}
	workers, err := p.workersOf(f.run.identity)
	if err != nil {
		return err
	}
	next := f.record
	next.Signalled = true
	next.Parked = nil
	if err := writeJSON(p.paths.instance(instance, recordFile), next); err != nil && !isFull(err) {
		return err
	}
	for _, worker := range workers {
		p.signalProcess(worker, unix.SIGTERM)
	}
	p.unpark(&f)
	p.signalGroup(f.run.identity, unix.SIGCONT) // so that a suspended process receives the signal
	return nil
}

// Kill implements providers.Signaller. A stop without time sends only SIGKILL.
func (p *Provider) Kill(ctx context.Context, fence providers.Fence, _, instance string) (bool, error) {
	return p.StopOrKill(ctx, fence, "", instance, 0)
}
