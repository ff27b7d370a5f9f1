package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// forgetIdleGroups precedes all decisions of a term: single-use instances take tasks while no leader reads their metric.
func (t *term) forgetIdleGroups(ctx context.Context) {
	left := plan.ForgetIdle(t.State.View().Reader)
	for len(left) > 0 && ctx.Err() == nil {
		batch := left[:min(adaptAtOnce, len(left))]
		err := t.record(ctx, func(tx *fsm.Tx) {
			for _, forget := range batch {
				forget(tx)
			}
		})
		if err == nil {
			left = left[len(batch):]
		} else if ctx.Err() == nil {
			t.complain("idle groups not reset, trying again", err)
			_ = providers.Pause(ctx, time.Second)
		}
	}
}
