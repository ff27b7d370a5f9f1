package libvirt

import (
	"cmp"
	"context"
	"time"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
)

// ensure defines the domain of an instance. Its name makes it unique.
func (s *session) ensure(
	ctx context.Context, fence providers.Fence, spec providers.MachineSpec,
) (providers.Machine, error) {
	h, err := s.admit(fence, spec.Instance)
	switch {
	case err != nil:
		return providers.Machine{}, err
	case h.end != nil:
		return providers.Machine{}, gaveUp(spec.Instance, h.end)
	case h.domain != nil:
		return s.describe(h.domain)
	}
	if err := s.changes.Do(ctx, s.id, func() error { return s.create(fence, spec) }); err != nil {
		return providers.Machine{}, err
	}
	// A newer leader may have removed the instance meanwhile, and found no domain yet.
	h, err = s.current(fence, spec.Instance)
	if err != nil && h.end != nil {
		return providers.Machine{}, cmp.Or(s.finish(ctx, spec.Instance, h), err)
	}
	if err != nil {
		return providers.Machine{}, err
	}
	return s.describe(h.domain)
}

// create returns when the instance's domain exists, whichever call has defined it.
func (s *session) create(fence providers.Fence, spec providers.MachineSpec) error {
	text, err := s.define(fence, spec)
	if err != nil {
		return err
	}
	_, err = s.rpc.DomainDefineXMLFlags(text, 0)
	if alreadyExists(err) { // another call has defined it
		if found, failure := s.find(domainName(spec.Instance)); found != nil || failure != nil {
			return failure
		}
	}
	if err != nil {
		return s.failed(err, "define a virtual machine for %s", spec.Instance)
	}
	return nil
}

// start starts a domain that never ran.
func (s *session) start(ctx context.Context, fence providers.Fence, instance string) (providers.Machine, error) {
	h, err := s.current(fence, instance)
	if err != nil {
		return providers.Machine{}, err
	}
	m, err := s.describe(h.domain)
	if err != nil {
		return m, err
	}
	if m.State == providers.MachineCreated {
		failure := s.changes.Do(ctx, s.id, func() error { return s.rpc.DomainCreate(h.domain.Domain) })
		// A newer leader may have removed it meanwhile, or another call may have started it.
		if h, err = s.current(fence, instance); err != nil {
			return providers.Machine{}, err
		}
		if m, err = s.describe(h.domain); err != nil {
			return m, err
		}
		if m.State == providers.MachineCreated {
			return m, s.notStarted(failure, instance)
		}
	}
	if !h.domain.started {
		_, err = s.append(h.domain, mark{event: started, instance: instance, fence: fence})
	}
	return m, err
}

// notStarted returns the error of a start after which the domain does not run.
func (s *session) notStarted(err error, instance string) error {
	if err == nil || classOf(err) == providers.UnknownOutcome && s.alive() {
		return providers.Errorf(providers.Failed, "host %s: start the virtual machine of %s: %w", s.id, instance, err)
	}
	return s.failed(err, "start the virtual machine of %s", instance)
}

const (
	// pressInterval is the time between two requests to shut down: a guest that boots ignores them.
	pressInterval = 2 * time.Second
	// stateInterval is the time between two looks at a domain that shuts down.
	stateInterval = 50 * time.Millisecond
)

// stop ends the instance's domain for good.
func (s *session) stop(ctx context.Context, fence providers.Fence, instance string, timeout time.Duration) (killed bool, err error) {
	h, err := s.admit(fence, instance)
	if err != nil || h.domain == nil {
		return false, err
	}
	if !h.domain.parked {
		return s.shutDown(ctx, h.domain.Domain, timeout)
	}
	if err := s.destroy(h.domain.Domain); err != nil {
		return false, err
	}
	_, err = s.append(h.domain, mark{event: stopped, instance: instance, fence: fence})
	return false, err
}

// shutDown asks the guest to shut down, and ends the domain after the time-out.
func (s *session) shutDown(ctx context.Context, ref libvirt.Domain, timeout time.Duration) (killed bool, err error) {
	deadline := time.Now().Add(timeout)
	var press time.Time
	for { // ends at the deadline
		active, err := s.active(ref)
		if err != nil || !active {
			return false, err
		}
		now := time.Now()
		if !now.Before(deadline) {
			return true, s.changes.Do(ctx, s.id, func() error { return s.destroy(ref) })
		}
		if !now.Before(press) {
			_ = s.rpc.DomainShutdown(ref) // a guest that does not react is destroyed at the deadline
			press = now.Add(pressInterval)
		}
		if err := providers.Pause(ctx, min(stateInterval, deadline.Sub(now))); err != nil {
			return false, s.failed(err, "stop domain %s", ref.Name)
		}
	}
}

// active reports whether the domain runs. One that is gone does not.
func (s *session) active(ref libvirt.Domain) (bool, error) {
	active, err := s.rpc.DomainIsActive(ref)
	if hasCode(err, libvirt.ErrNoDomain) {
		return false, nil
	}
	if err != nil {
		return false, s.failed(err, "look at domain %s", ref.Name)
	}
	return active != 0, nil
}

// destroy ends the domain at once. It succeeds if the domain does not run.
func (s *session) destroy(ref libvirt.Domain) error {
	failure := s.rpc.DomainDestroy(ref)
	if failure == nil {
		return nil
	}
	if active, err := s.active(ref); err != nil || !active {
		return err
	}
	return s.failed(failure, "end domain %s", ref.Name)
}

// giveUp ends the instance's hold on its machine for good: the machine is removed, or released and runs on. The end is
// recorded first, so that no other call gives the instance a machine.
func (s *session) giveUp(ctx context.Context, fence providers.Fence, instance string, how event) error {
	h, err := s.admit(fence, instance)
	if err != nil {
		return err
	}
	if h.end == nil {
		end := mark{event: how, instance: instance, fence: fence, time: time.Now()}
		if err := s.writeRecord(endOf(instance), end); err != nil {
			return err
		}
		// A call that did not see the record may have defined a domain meanwhile.
		if h, err = s.look(instance); err != nil {
			return err
		}
	}
	return s.finish(ctx, instance, h)
}

// finish carries out the end of an instance, also after a call that was interrupted.
func (s *session) finish(ctx context.Context, instance string, h holding) error {
	switch {
	case h.end == nil || h.end.event == released && h.domain == nil:
		return nil
	case h.end.event == released:
		_, err := s.append(h.domain, mark{event: released, instance: instance, fence: h.end.fence})
		return err
	}
	return s.changes.Do(ctx, s.id, func() error {
		if h.domain == nil {
			return s.clear(instance)
		}
		return s.remove(h.domain)
	})
}

// clear removes what was made for an instance besides its domain, which is gone.
func (s *session) clear(instance string) error {
	if err := s.deleteVolumes(domainName(instance)); err != nil {
		return err
	}
	return s.freeAddress(instance)
}

// remove removes a domain and what was made for it. The disks of an adopted one may have the same names, and stay.
func (s *session) remove(d *domain) error {
	flags := libvirt.DomainUndefineManagedSave | libvirt.DomainUndefineSnapshotsMetadata
	if d.NVRAM != "" {
		flags |= libvirt.DomainUndefineNvram
	}
	for { // the second round finds a domain that was started between the two calls, and does not exist after it ends
		if err := s.destroy(d.Domain); err != nil {
			return err
		}
		refusal := s.rpc.DomainUndefineFlags(d.Domain, flags)
		if refusal != nil && !hasCode(refusal, libvirt.ErrNoDomain, libvirt.ErrOperationInvalid) {
			return s.failed(refusal, "remove domain %s", d.Name)
		}
		_, err := s.rpc.DomainLookupByUUID(d.UUID)
		if hasCode(err, libvirt.ErrNoDomain) {
			if !d.made() {
				return nil
			}
			return s.clear(d.origin.instance)
		}
		if err != nil {
			return s.failed(err, "remove domain %s", d.Name)
		}
		if active, err := s.active(d.Domain); err != nil {
			return err
		} else if refusal != nil && !active { // the first time because of checkpoints, which not every driver has
			if flags&libvirt.DomainUndefineCheckpointsMetadata != 0 {
				return s.failed(refusal, "remove domain %s", d.Name)
			}
			flags |= libvirt.DomainUndefineCheckpointsMetadata
		}
	}
}
