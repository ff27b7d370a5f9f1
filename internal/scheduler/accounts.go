package scheduler

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/fsm"
)

// updateAccounts brings the records of all groups' sizes and costs up to date. The hourly sweep is its retry.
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
