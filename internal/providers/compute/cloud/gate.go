package cloud

import (
	"context"
	"net/http"

	"github.com/asctl/as/internal/providers"
)

// Gate keeps the budget of a platform whose requests are not HTTP. The zero value has no budget.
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
