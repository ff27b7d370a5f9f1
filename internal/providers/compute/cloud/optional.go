package cloud

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

// ErrBuilding is the cause of a Throttled error about a server that the platform does not show while it creates it.
var ErrBuilding = errors.New("it is still being created")

// Configurer is implemented by platforms whose Create cannot apply the whole specification. Their servers are
// Unconfigured until Configure has succeeded, so that no listing ends the creation early.
type Configurer interface {
	// Configure is safe to repeat, and returns the server as it is afterwards. spec is as in Create.
	Configure(ctx context.Context, s Server, spec providers.MachineSpec) (Server, error)
}

// configure returns a server for which its zone has no capacity as Failed, so that the next zone gets a new one.
func (p *Provider) configure(ctx context.Context, fence providers.Fence, s Server, spec providers.MachineSpec) (Server, error) {
	spec.Labels = labelsOf(fence, spec)
	configured, err := p.platform.(Configurer).Configure(ctx, s, spec)
	switch {
	case err == nil:
		return configured, nil
	case providers.ClassOf(err) == providers.OutOfCapacity:
		s.State = Failed
		s.Err = err
		return s, nil
	}
	return s, err
}

// ShutdownPacer is implemented by platforms on which a stop repeats its shutdown, in case the guest has missed it.
type ShutdownPacer interface {
	// ShutdownPause returns the pause before the next request, given the time of the first.
	ShutdownPause(first time.Time) time.Duration
}

// awaitShutdown returns a server that has been asked to shut down, once it is down.
func (p *Provider) awaitShutdown(ctx context.Context, s Server) (Server, error) {
	var repeats sync.WaitGroup
	defer repeats.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if pacer, ok := p.platform.(ShutdownPacer); ok {
		first := time.Now()
		repeats.Go(func() {
			for providers.Pause(ctx, pacer.ShutdownPause(first)) == nil {
				_ = p.platform.Stop(ctx, s, false) // another one follows
			}
		})
	}
	return p.await(ctx, s, isDown)
}

// Lagger is implemented by platforms on which a call takes many requests in a row.
type Lagger interface {
	// ExtraTime returns how much the platform's present latency adds to a call.
	ExtraTime() time.Duration
}

// ExtraTime returns what the scheduler adds to the time limit of a call.
func (p *Provider) ExtraTime() time.Duration {
	if lagger, ok := p.platform.(Lagger); ok {
		return lagger.ExtraTime()
	}
	return 0
}

// OfferAddresses implements providers.AddressOfferer.
func (p *Provider) OfferAddresses() providers.AddressOffer {
	if offerer, ok := p.platform.(providers.AddressOfferer); ok {
		return offerer.OfferAddresses()
	}
	return providers.AddressOffer{}
}

// IsUnreachable implements providers.ProblemReporter.
func (p *Provider) IsUnreachable(machineID string) bool {
	reporter, ok := p.platform.(providers.ProblemReporter)
	return ok && reporter.IsUnreachable(machineID)
}

// Runs implements providers.RunChecker. A person may just have started the server, and listings may not show that yet.
func (p *Provider) Runs(ctx context.Context, machineID string) (bool, error) {
	s, err := p.servers.get(ctx, machineID)
	isOurs := s.Labels[InstanceLabel] != ""
	runs := isOurs && s.State == Running && !s.InDoubt
	if runs {
		p.servers.noteStart(machineID)
	}
	return runs, unlessGone(err)
}

// Partitioned is implemented by platforms whose listings succeed while they have lost contact with some machines.
type Partitioned interface {
	ListsWithoutContact()
}

// StopsUnnoticed implements providers.Sighter.
func (p *Provider) StopsUnnoticed() bool {
	_, isPartitioned := p.platform.(Partitioned)
	return isPartitioned
}
