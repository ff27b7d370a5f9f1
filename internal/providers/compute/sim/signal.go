package sim

import (
	"context"
	"time"

	"github.com/asctl/as/internal/providers"
)

var _ providers.Signaller = (*Cloud)(nil)

// Signal ends the machine after the terminate delay. A repeat does not change that time.
func (c *Cloud) Signal(ctx context.Context, fence providers.Fence, _, instance string) error {
	if err := c.admit(ctx); err != nil {
		return err
	}
	left, err := ask(ctx, c, func(t *table, now int64) (time.Duration, error) {
		return c.stop(t, now, fence, instance, c.config.TerminateDelay)
	})
	if err == nil {
		time.AfterFunc(left, c.wakeWatchers)
	}
	return err
}

func (c *Cloud) wakeWatchers() {
	_ = c.do(context.Background(), func(t *table, _ int64) error { // a closed cloud has none
		t.wake()
		return nil
	})
}

// Kill implements providers.Signaller.
func (c *Cloud) Kill(ctx context.Context, fence providers.Fence, _, instance string) (bool, error) {
	if err := c.admit(ctx); err != nil {
		return false, err
	}
	return ask(ctx, c, func(t *table, now int64) (bool, error) {
		m := t.machines[instance]
		runs := m != nil && m.started() && m.state(now) != providers.MachineStopped
		_, err := c.stop(t, now, fence, instance, 0)
		return runs && err == nil, err
	})
}
