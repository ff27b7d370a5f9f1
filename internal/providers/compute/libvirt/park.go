package libvirt

import (
	"context"
	"time"

	"github.com/asctl/as/internal/providers"
)

// ParkModes implements providers.Parker.
func (p *Provider) ParkModes() []providers.ParkMode {
	return []providers.ParkMode{providers.ParkStopped, providers.ParkPaused, providers.ParkSaved}
}

// Park implements providers.Parker.
func (p *Provider) Park(
	ctx context.Context, fence providers.Fence, host, instance string, mode providers.ParkMode, timeout time.Duration,
) (providers.Machine, error) {
	return call(ctx, p, host, func(s *session) (providers.Machine, error) {
		return s.park(ctx, fence, instance, mode, timeout)
	})
}

// Resume implements providers.Parker.
func (p *Provider) Resume(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	return call(ctx, p, host, func(s *session) (providers.Machine, error) { return s.resume(ctx, fence, instance) })
}

// park marks the domain before it ends or pauses it: a listing in between would otherwise say that the instance ended.
func (s *session) park(
	ctx context.Context, fence providers.Fence, instance string, mode providers.ParkMode, timeout time.Duration,
) (providers.Machine, error) {
	h, err := s.current(fence, instance)
	if err != nil {
		return providers.Machine{}, err
	}
	d := h.domain
	m, err := s.describe(d)
	if err != nil || m.State != providers.MachineRunning {
		return m, err
	}
	if !d.parked {
		if d, err = s.append(d, mark{event: parked, instance: instance, fence: fence}); err != nil {
			return m, err
		}
	}
	switch mode {
	case providers.ParkStopped:
		_, err = s.shutDown(ctx, d.Domain, timeout)
	case providers.ParkPaused:
		err = s.rpc.DomainSuspend(d.Domain)
	case providers.ParkSaved:
		err = s.changes.Do(ctx, s.id, func() error { return s.rpc.DomainManagedSave(d.Domain, 0) })
	}
	if m, failure := s.describe(d); failure != nil || m.State == providers.MachineParked {
		return m, failure // another call may have parked it
	}
	if _, failure := s.append(d, mark{event: resumed, instance: instance, fence: fence}); failure != nil {
		return m, failure
	}
	return m, s.failed(err, "park domain %s", d.Name)
}

// resume lets a parked domain run again. The mark follows: a domain that runs counts as running in any case.
func (s *session) resume(ctx context.Context, fence providers.Fence, instance string) (providers.Machine, error) {
	h, err := s.current(fence, instance)
	if err != nil {
		return providers.Machine{}, err
	}
	m, err := s.describe(h.domain)
	if err != nil {
		return m, err
	}
	if m.State == providers.MachineParked {
		failure := s.changes.Do(ctx, s.id, func() error {
			if active, err := s.active(h.domain.Domain); err != nil || active {
				return s.rpc.DomainResume(h.domain.Domain)
			}
			return s.rpc.DomainCreate(h.domain.Domain)
		})
		// A newer leader may have removed it meanwhile, or another call may have resumed it.
		if h, err = s.current(fence, instance); err != nil {
			return providers.Machine{}, err
		}
		if m, err = s.describe(h.domain); err != nil {
			return m, err
		}
		if m.State == providers.MachineParked {
			return m, s.notStarted(failure, instance)
		}
	}
	if h.domain.parked && m.State == providers.MachineRunning {
		_, err = s.append(h.domain, mark{event: resumed, instance: instance, fence: fence})
	}
	return m, err
}
