package sim

import (
	"context"

	"github.com/asctl/as/internal/providers"
)

// Watch notices what the console of this process does to the machines of all hosts. Only listings show the end of a
// job.
func (c *Cloud) Watch(ctx context.Context, host string, changed func()) error {
	if !c.hasHost(host) {
		return providers.Errorf(providers.Unavailable, "sim: host %q does not exist", host)
	}
	for { // ends with ctx
		accident, err := ask(ctx, c, func(t *table, _ int64) (<-chan struct{}, error) { return t.accident, nil })
		if err != nil {
			return err
		}
		changed()
		select {
		case <-accident:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
