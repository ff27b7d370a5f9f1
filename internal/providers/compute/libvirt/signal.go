package libvirt

import (
	"context"

	"github.com/asctl/as/internal/providers"
)

var _ providers.Signaller = (*Provider)(nil)

// Signal implements providers.Signaller. It presses the power button, which a guest that shuts down ignores.
func (p *Provider) Signal(ctx context.Context, fence providers.Fence, host, instance string) error {
	if host == "" {
		return nil // no machine was ever made
	}
	return p.change(ctx, host, func(s *session) error { return s.signal(ctx, fence, instance) })
}

// SignalsGuests has the scheduler repeat Signal, since a guest that boots misses it.
func (*Provider) SignalsGuests() {}

// Kill implements providers.Signaller. A stop without time presses no button.
func (p *Provider) Kill(ctx context.Context, fence providers.Fence, host, instance string) (bool, error) {
	return p.StopOrKill(ctx, fence, host, instance, 0)
}

func (s *session) signal(ctx context.Context, fence providers.Fence, instance string) error {
	h, err := s.admit(fence, instance)
	if err != nil || h.domain == nil {
		return err
	}
	if h.domain.parked { // it has no task, and cannot react
		_, err := s.stop(ctx, fence, instance, 0)
		return err
	}
	failure := s.rpc.DomainShutdown(h.domain.Domain)
	if failure == nil {
		return nil
	}
	if active, err := s.active(h.domain.Domain); err != nil || !active {
		return err
	}
	return s.failed(failure, "shut down domain %s", h.domain.Name)
}
