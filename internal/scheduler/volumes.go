package scheduler

import (
	"context"

	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/scheduler/keeper"
)

// Repository returns the same one each time.
func (s *Scheduler) Repository() *keeper.Repository { return s.repository }

// forVolumes returns what the work on volumes needs from the term.
func (t *term) forVolumes() *keeper.Term {
	return &keeper.Term{
		State: t.State, Now: t.Now, Operations: t.Operations,
		Write: func(ctx context.Context, fn func(*fsm.Tx) error) error {
			return t.do(ctx, func(tx *fsm.Tx, _ control.Operations) error { return fn(tx) })
		},
		Compute: t.Compute, Repository: t.repository, Fence: t.fence, CallTimeout: t.Limits.CallTimeout,
		OpenSecret: t.OpenSecret, FetchImage: t.images.fetch, Calls: &t.calls, Log: t.log, Answers: t.answers.read,
	}
}
