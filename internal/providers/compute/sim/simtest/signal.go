package simtest

import (
	"context"

	"github.com/asctl/as/internal/providers"
)

// Signal implements providers.Signaller.
func (c *Cloud) Signal(ctx context.Context, fence providers.Fence, host, instance string) error {
	return run(c, OpSignal, host, instance, func() error { return c.Cloud.Signal(ctx, fence, host, instance) })
}

// Kill implements providers.Signaller. Console.Kill is a crash.
func (c *Cloud) Kill(ctx context.Context, fence providers.Fence, host, instance string) (bool, error) {
	return call(c, OpKill, host, instance, func() (bool, error) { return c.Cloud.Kill(ctx, fence, host, instance) })
}
