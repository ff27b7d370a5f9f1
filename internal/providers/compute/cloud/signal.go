package cloud

import (
	"context"

	"github.com/asctl/as/internal/providers"
)

// Patient is implemented by platforms that never cut the power after a Stop without force.
type Patient interface {
	WaitsForShutdown()
}

// signaller implements providers.Signaller for a platform that is Patient.
type signaller struct{ provider *Provider }

// Signal asks the system to shut down. One that does so already ignores that.
func (g signaller) Signal(ctx context.Context, fence providers.Fence, _, instance string) error {
	ctx = withPriority(ctx, providers.PriorityDelete)
	s, err := g.provider.find(ctx, fence, instance)
	if err == nil && needsStop(s) {
		err = g.provider.servers.stop(ctx, s, false)
	}
	if unlessGone(err) == nil {
		return nil
	}
	return failedShutdown{err}
}

// failedShutdown adds a cause to an error, and keeps its text and class.
type failedShutdown struct{ error }

func (e failedShutdown) Unwrap() []error { return []error{e.error, providers.ErrStopFailsToo} }

// SignalsGuests has the scheduler repeat Signal, since a guest that boots misses it.
func (signaller) SignalsGuests() {}

func (g signaller) Kill(ctx context.Context, fence providers.Fence, _, instance string) (bool, error) {
	return g.provider.kill(withPriority(ctx, providers.PriorityDelete), fence, instance)
}
