package cloud

import (
	"context"
	"errors"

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

// OfferAddresses implements providers.AddressOfferer.
func (p *Provider) OfferAddresses() providers.AddressOffer {
	if offerer, ok := p.platform.(providers.AddressOfferer); ok {
		return offerer.OfferAddresses()
	}
	return providers.AddressOffer{}
}

// Problems implements providers.ProblemReporter.
func (p *Provider) Problems() []string {
	if reporter, ok := p.platform.(providers.ProblemReporter); ok {
		return reporter.Problems()
	}
	return nil
}

// IsUnreachable implements providers.ProblemReporter.
func (p *Provider) IsUnreachable(machineID string) bool {
	reporter, ok := p.platform.(providers.ProblemReporter)
	return ok && reporter.IsUnreachable(machineID)
}

// Revives implements providers.Reviver.
func (p *Provider) Revives() bool {
	reviver, ok := p.platform.(providers.Reviver)
	return ok && reviver.Revives()
}
