package scheduler

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/fsm"
)

// updateAccounts brings every group's account, the history of its sizes and costs, up to date. A change of the group does that
// by itself. This is for the other causes: new prices, an upgrade, a restore, or records that have become too old to keep. A
// batch that fails is not retried here: the hourly sweep does the same work again.
func (t *term) updateAccounts(ctx context.Context) {
	for some := range slices.Chunk(t.State.View().Accounts(), sweepAtOnce) {
		t.sweepSome(ctx, func(tx *fsm.Tx) int {
			for _, group := range some {
				tx.UpdateAccount(group)
			}
			return 0
		})
	}
}
