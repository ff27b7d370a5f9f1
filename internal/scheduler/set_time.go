package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// adaptAtOnce is how many records one function of the writer adapts.
const adaptAtOnce = 500

// adaptTimes adapts the times in all records after replicated time was set. It ends
// before the term's other work begins, and also completes an adaptation that an earlier
// leader left unfinished.
func (t *term) adaptTimes(ctx context.Context) {
	for ctx.Err() == nil {
		view := t.State.View()
		count := view.TimeSets()
		if count == 0 || view.Cluster().TimeSet.Adapted {
			return
		}
		left := upkeep.AdaptTimes(view.Reader)
		t.log.Info("adapting the times in records", "records", len(left))
		var err error
		for len(left) > 0 && err == nil {
			some := left[:min(adaptAtOnce, len(left))]
			err = t.record(ctx, func(tx *fsm.Tx) {
				for _, adapt := range some {
					adapt(tx)
				}
			})
			left = left[len(some):]
		}
		if err == nil {
			err = t.record(ctx, func(tx *fsm.Tx) { upkeep.FinishAdapting(tx, count) })
		}
		if err != nil && ctx.Err() == nil {
			t.complain("times not adapted, trying again", err)
			_ = providers.Pause(ctx, time.Second)
		}
	}
}
