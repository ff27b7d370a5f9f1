package cloud

import (
	"context"
	"maps"
	"time"

	"github.com/asctl/as/internal/providers"
)

// A warm pool keeps servers that are set up and then stopped ("parked"), so that a scale-out only has to start ("resume") them.
// A cloud shows a parked server just like one that has ended by a crash or a shutdown, and that must never run again. Only
// the parked label tells them apart. So the label is set before the stop and removed after the start: no listing in between
// shows the server as ended, and any leader can repeat either call.

// Resumer is implemented by platforms that can have a warm pool. They tell a server that has run from one that has not,
// and set Server.IsResumable.
type Resumer interface {
	// Resume starts a server that IsResumable. Once it has succeeded, Get shows the server as Stopped only if its start
	// has failed, or it has ended again.
	Resume(ctx context.Context, s Server) error
}

// ParkModes implements providers.Parker. There are none unless the platform is a Resumer.
func (p *Provider) ParkModes() []providers.ParkMode {
	if _, ok := p.platform.(Resumer); !ok {
		return nil
	}
	return []providers.ParkMode{providers.ParkStopped}
}

// NeedsReadiness implements providers.ReadinessNeeder: a new machine is parked only once it is known to be ready. It runs long
// before cloud-init has set it up, and a later boot does not finish what a shutdown has cut off.
func (*Provider) NeedsReadiness() {}

// Park implements providers.Parker. It kills a server that has not shut down within the timeout.
func (p *Provider) Park(
	ctx context.Context, fence providers.Fence, _, instance string, mode providers.ParkMode, timeout time.Duration,
) (providers.Machine, error) {
	if _, ok := p.platform.(Resumer); !ok || mode != providers.ParkStopped {
		return providers.Machine{}, providers.Errorf(providers.InvalidConfiguration, "this cloud cannot park machines as %s", mode)
	}
	ctx = withPriority(ctx, providers.PriorityProgress)
	s, err := p.findCurrent(ctx, fence, instance)
	if err != nil || !needsStop(s) {
		return s.machine(), err
	}
	if !HasParkedLabel(s.Labels) {
		labels := maps.Clone(s.Labels)
		labels[parkedLabel] = "true"
		if err := p.servers.relabel(ctx, s, labels); err != nil {
			return s.machine(), err
		}
	}
	killed, err := p.StopOrKill(ctx, fence, "", instance, timeout)
	if err == nil {
		err = outwait(ctx, s, p.Lag()) // no later read may show the server from before its stop
	}
	if err != nil {
		return s.machine(), err
	}
	s, err = p.get(ctx, fence, s.ID, instance)
	m := s.machine()
	m.Killed = killed
	return m, err
}

// Resume implements providers.Parker. It waits for the machine's address, which may be a new one.
func (p *Provider) Resume(ctx context.Context, fence providers.Fence, _, instance string) (providers.Machine, error) {
	resumer, ok := p.platform.(Resumer)
	if !ok {
		return providers.Machine{}, providers.Errorf(providers.InvalidConfiguration, "this cloud cannot park machines")
	}
	ctx = withPriority(ctx, providers.PriorityProgress)
	s, err := p.findCurrent(ctx, fence, instance)
	if err != nil || !HasParkedLabel(s.Labels) {
		return s.machine(), err
	}
	if s.isParked() {
		if err := p.servers.start(ctx, s, resumer.Resume); err != nil {
			return s.machine(), err
		}
		s.State = Starting
	}
	if s, err = p.await(ctx, s, hasStarted); err != nil {
		return s.machine(), err
	}
	return p.unpark(ctx, fence, s.ID, instance)
}

// unpark takes the label off a server whose start is over. A server that is down again then counts as ended, and a new
// one replaces it: repeating its start would delay the scale-out.
func (p *Provider) unpark(ctx context.Context, fence providers.Fence, id, instance string) (providers.Machine, error) {
	s, err := p.get(ctx, fence, id, instance)
	switch {
	case err != nil:
		return providers.Machine{}, err
	case s.State == Failed:
		return s.machine(), p.discard(ctx, s)
	case !hasStarted(s): // the listing was older than the start
		return s.machine(), tryLater(time.Second, "server %s is still starting", s.ID)
	}
	labels := maps.Clone(s.Labels)
	delete(labels, parkedLabel)
	if err := p.servers.relabel(ctx, s, labels); err != nil {
		return s.machine(), err
	}
	s.Labels = labels
	return s.machine(), nil
}

// findCurrent returns the instance's server as its last start and labels have left it. Both decide what parking and
// resuming still have to do.
func (p *Provider) findCurrent(ctx context.Context, fence providers.Fence, instance string) (Server, error) {
	s, err := p.findFresh(ctx, fence, instance)
	if err != nil {
		return s, err
	}
	left := p.servers.outdatedFor(s.ID)
	if left <= 0 {
		return s, nil
	}
	if err := outwait(ctx, s, left); err != nil {
		return s, err
	}
	return p.get(ctx, fence, s.ID, instance)
}

// outwait waits for reads to catch up. If ctx ends before, the error has the call repeated.
func outwait(ctx context.Context, s Server, lag time.Duration) error {
	if lag > 0 && providers.Pause(ctx, lag) != nil {
		return unconfirmed(time.Now().Add(lag), "server "+s.ID+" has changed")
	}
	return nil
}

// HasParkedLabel reports whether AS is about to park the server, has parked it, or has not finished resuming it.
func HasParkedLabel(labels map[string]string) bool { return labels[parkedLabel] != "" }

func (s Server) isParked() bool {
	return s.State == Stopped && s.IsResumable && HasParkedLabel(s.Labels)
}
