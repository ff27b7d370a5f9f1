package cloud

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Provider is the compute provider of one project of a cloud. Another node can continue without its memory.
type Provider struct {
	platform Platform
	servers  *tracker // sends all requests whose answers may lag
	settings Common
	budget   *providers.Budget
	recorded func(instance string) (machineID string)
	last     listings
	launches sync.Map     // by instance
	waiting  atomic.Int64 // calls in await and confirm
}

// UsedFields implements providers.FieldUser.
func (p *Provider) UsedFields() []string { return p.platform.UsedFields() }

// ValidateSpec implements providers.Compute.
func (p *Provider) ValidateSpec(spec providers.MachineSpec) error {
	if spec.Image == "" {
		return providers.Errorf(providers.InvalidConfiguration, "image: a cloud machine needs one")
	}
	for _, key := range slices.Sorted(maps.Keys(spec.Labels)) {
		if IsOwnLabel(key) {
			return providers.Errorf(providers.InvalidConfiguration, "labels: %s: the prefix %q is reserved", key, labelPrefix)
		}
	}
	return p.platform.ValidateSpec(spec)
}

// Ensure implements providers.Compute. It waits for the end of the creation, since only that shows whether the zone had
// room. It always looks first: an earlier leader may have sent the request.
func (p *Provider) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	ctx = withPriority(ctx, providers.PriorityNew)
	s, err := p.find(ctx, fence, spec.Instance)
	if isGone(err) {
		s, err = p.createOnce(ctx, fence, spec, err)
	}
	if err == nil {
		p.rememberServer(spec.Instance, s.ID)
		s, err = p.await(ctx, s, isSettled)
	}
	if err == nil && s.State == Unconfigured {
		s, err = p.configure(ctx, fence, s, spec)
	}
	switch {
	case errors.Is(err, ErrBuilding), isUnconfirmed(err):
		s.State = Building
	case isGone(err):
		err = p.whyMissing(spec.Instance, err)
	case err == nil && s.State == Failed:
		err = p.discard(ctx, s)
	}
	if id := p.recorded(spec.Instance); id != "" && id != s.ID { // a listing has shown another one first
		s, err = p.get(ctx, fence, id, spec.Instance)
	}
	return s.machine(), err
}

// discard deletes a server that has failed, so that its name is free for another type or zone, and returns the cause. It
// remembers the cause, since the deletion may outlast the call.
func (p *Provider) discard(ctx context.Context, s Server) (err error) {
	if s.Err == nil {
		if s, err = p.read(ctx, s.ID); err != nil {
			return err
		}
	}
	instance := s.Labels[InstanceLabel]
	failure := cmp.Or[error](s.Err, p.launchOf(instance).failure, providers.Errorf(providers.Failed, "server %s has failed", s.ID))
	p.remember(instance, launch{server: s.ID, isCreated: true, failure: failure})
	if err := p.delete(withPriority(ctx, providers.PriorityDelete), s); err != nil {
		return err
	}
	p.launches.Delete(instance)
	return failure
}

// Start implements providers.Compute. It waits for the machine's address.
func (p *Provider) Start(ctx context.Context, fence providers.Fence, _, instance string) (providers.Machine, error) {
	ctx = withPriority(ctx, providers.PriorityProgress)
	s, err := p.find(ctx, fence, instance)
	if err == nil && s.State == Off {
		err = p.servers.start(ctx, s, p.platform.Start)
	}
	if err == nil {
		s, err = p.await(ctx, s, hasStarted)
	}
	if err == nil && s.State == Failed {
		err = p.discard(ctx, s)
	}
	return s.machine(), err
}

// Stop implements providers.Compute.
func (p *Provider) Stop(ctx context.Context, fence providers.Fence, _, instance string, timeout time.Duration) error {
	_, err := p.StopOrKill(ctx, fence, "", instance, timeout)
	return err
}

// StopOrKill implements providers.KillReporter.
func (p *Provider) StopOrKill(ctx context.Context, fence providers.Fence, _, instance string, timeout time.Duration) (bool, error) {
	ctx = withPriority(ctx, providers.PriorityDelete)
	s, err := p.find(ctx, fence, instance)
	if err != nil || !needsStop(s) {
		return false, unlessGone(err)
	}
	if err := p.servers.stop(ctx, s, false); err != nil {
		return false, unlessGone(err)
	}
	boot := max(0, time.Until(s.BootEnd))
	graceful, cancel := context.WithTimeout(ctx, boot+timeout)
	defer cancel()
	if _, err = p.awaitShutdown(graceful, s); err == nil || graceful.Err() == nil {
		return false, unlessGone(err)
	}
	if boot > 0 && ctx.Err() != nil { // the caller has allowed only for the timeout, and calls again
		return false, err
	}
	return p.kill(ctx, fence, instance)
}

// kill cuts the server's power, and returns when it is down. It looks first: the server may have ended since the last listing.
func (p *Provider) kill(ctx context.Context, fence providers.Fence, instance string) (killed bool, err error) {
	s, err := p.find(ctx, fence, instance)
	if err != nil || !needsStop(s) {
		return false, unlessGone(err)
	}
	if err = p.servers.stop(ctx, s, true); err == nil {
		_, err = p.await(ctx, s, isDown)
	}
	return err == nil, unlessGone(err)
}

// Remove implements providers.Compute, but does not prevent a later Ensure; see providers.ExtraRemover.
func (p *Provider) Remove(ctx context.Context, fence providers.Fence, _, instance string) error {
	ctx = withPriority(ctx, providers.PriorityDelete)
	s, err := p.findFresh(ctx, fence, instance)
	if isGone(err) {
		return p.checkNothingLeft(instance)
	}
	if err != nil {
		return err
	}
	p.rememberServer(instance, s.ID)
	if err := p.delete(ctx, s); err != nil {
		return err
	}
	p.launches.Delete(instance)
	return nil
}

// RemoveExtra implements providers.ExtraRemover.
func (p *Provider) RemoveExtra(ctx context.Context, fence providers.Fence, machineID string) error {
	ctx = withPriority(ctx, providers.PriorityDelete)
	s, err := p.read(ctx, machineID)
	if err == nil {
		err = s.checkOwner(fence)
	}
	if err != nil {
		return unlessGone(err)
	}
	return p.delete(ctx, s)
}

// delete returns when the server is gone: a deletion that was accepted may still fail. It only releases a server that
// is kept.
func (p *Provider) delete(ctx context.Context, s Server) error {
	if s.isKept() {
		return p.release(ctx, s)
	}
	err := p.servers.delete(ctx, s)
	if err == nil {
		_, err = p.await(ctx, s, func(Server) bool { return false })
	}
	return unlessGone(err)
}

// find returns the instance's server if the caller may change it: the one it knows, or else the oldest of its name. It
// waits while the answers may be outdated.
func (p *Provider) find(ctx context.Context, fence providers.Fence, instance string) (Server, error) {
	return p.confirm(ctx, func() (Server, error) { return p.lookUp(ctx, fence, instance) })
}

func (p *Provider) lookUp(ctx context.Context, fence providers.Fence, instance string) (Server, error) {
	if id := p.recorded(instance); id != "" {
		return p.get(ctx, fence, id, instance)
	}
	launched := p.launchOf(instance)
	if id := cmp.Or(launched.server, p.listedAsAttached(instance)); id != "" {
		if s, err := p.get(ctx, fence, id, instance); !isGone(err) {
			return s, err
		}
	}
	asked := time.Now()
	named, err := p.platform.Named(ctx, Name(instance))
	if err != nil {
		return Server{}, err
	}
	named = p.listed(named, asked)
	slices.SortFunc(named, func(a, b Server) int { return cmp.Or(a.CreateTime.Compare(b.CreateTime), cmp.Compare(a.ID, b.ID)) })
	err = providers.Errorf(providers.NotFound, "no server is named %s", Name(instance))
	for _, s := range named {
		if err = s.checkInstance(fence, instance); err == nil {
			return s, nil
		}
	}
	if until := launched.time.Add(p.Lag()); launched.mayExist && isGone(err) && asked.Before(until) {
		err = unconfirmed(until, err.Error())
	}
	return Server{}, err
}

// findFresh is find with labels that are current. A lookup by name is a listing, which may show those of before a release.
func (p *Provider) findFresh(ctx context.Context, fence providers.Fence, instance string) (Server, error) {
	isRecorded := p.recorded(instance) != ""
	s, err := p.find(ctx, fence, instance)
	if err != nil || isRecorded {
		return s, err
	}
	return p.get(ctx, fence, s.ID, instance)
}

func (p *Provider) get(ctx context.Context, fence providers.Fence, id, instance string) (Server, error) {
	s, err := p.read(ctx, id)
	if err != nil {
		return s, err
	}
	return s, s.checkInstance(fence, instance)
}

func isSettled(s Server) bool {
	return s.State != Building && s.State != Starting && s.State != Deleting && s.State != Unreachable
}

func isDown(s Server) bool {
	return s.State != Running && s.State != Starting && s.State != Unreachable
}

func needsStop(s Server) bool { return !isDown(s) && !s.isKept() }

func hasStarted(s Server) bool {
	if s.State == Running {
		return len(s.Addresses) > 0
	}
	return s.State == Stopped || s.State == Failed
}

func isGone(err error) bool { return providers.ClassOf(err) == providers.NotFound }

// unlessGone returns nil if the error says that the instance has no server.
func unlessGone(err error) error {
	if isGone(err) || errors.Is(err, providers.ErrLeftAlone) {
		return nil
	}
	return err
}
