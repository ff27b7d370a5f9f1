package cloud

import (
	"context"
	"net/http"

	"github.com/asctl/as/internal/providers"
)

// Gate applies the provider's request budget (its rate limit) to a platform that does not use the provider's HTTP client,
// such as one that runs a program. The zero value allows every request.
type Gate struct{ transport *transport }

// Do charges one request to the budget, and makes it unless the budget refuses. If the request is Throttled, all others
// wait.
func (g Gate) Do(ctx context.Context, request func() error) error {
	if g.transport == nil {
		return request()
	}
	if err := g.transport.admit(accountOf(ctx)); err != nil {
		return err
	}
	err := request()
	g.transport.budget.Observe(err)
	return err
}

// OpenWithGate is Open for a platform that makes all its requests through the gate.
func OpenWithGate(c Common, d providers.Dependencies, connect func(Gate) (Platform, error)) (providers.Compute, error) {
	return Open(c, d, nil, func(client *http.Client) (Platform, error) {
		return connect(Gate{client.Transport.(*transport)})
	})
}
