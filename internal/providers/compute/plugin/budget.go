package plugin

import (
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/proto/provider/v1"
)

// ListPause implements providers.Pacer.
func (p *Provider) ListPause() time.Duration { return p.budget.ListPause() }

// spend takes from the budget what the call costs a plugin of the Go package, which looks a machine up before a change
// and, unless it ends, after it.
func (p *Provider) spend(request any) error {
	switch request.(type) {
	case *providerv1.HostsRequest, *providerv1.UsageRequest, *providerv1.ReleaseRequest:
		return nil // plugins answer from memory
	case *providerv1.StopRequest, *providerv1.RemoveRequest, *providerv1.FenceHostRequest:
		return p.budget.Take(providers.PriorityDelete, 2)
	case *providerv1.ListRequest, *providerv1.InspectRequest:
		return p.budget.Take(providers.PriorityProgress, 1)
	case *providerv1.ValidateRequest, *providerv1.OfferingsRequest:
		return p.budget.Take(providers.PriorityNew, 1)
	case *providerv1.EnsureRequest:
		return p.budget.Take(providers.PriorityNew, 3)
	}
	return p.budget.Take(providers.PriorityProgress, 3)
}
