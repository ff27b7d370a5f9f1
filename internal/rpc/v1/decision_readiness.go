package v1

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

// confirmTimeout bounds the wait for the engines. Docker delays an inspection while it cleans up after the container's exit.
const confirmTimeout = 2 * time.Second

// readinessDoubts returns what the state and the instances' hosts have against the group.
func (s decisionService) readinessDoubts(
	ctx context.Context, r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
) []explain.Doubt {
	if s.operations.IsWindingDown() {
		return []explain.Doubt{{Code: "HOST_NEEDED", Reason: "the node is ending, and deletes its groups"}}
	}
	doubts := slices.Concat(explain.ProviderDoubts(r, g, s.operations.Platform), explain.Doubts(r, g, now, s.unpassed))
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	if i := explain.Unconfirmed(r, g, now); i != nil && len(doubts) == 0 && s.hasEnded != nil {
		if hasEnded, err := s.hasEnded(ctx, i); hasEnded || err != nil {
			return []explain.Doubt{{Code: "UNPROVEN"}}
		}
	}
	if s.recheck == nil {
		return doubts
	}
	rechecks := explain.Rechecks(r, g, now)
	var calls sync.WaitGroup
	for _, recheck := range rechecks {
		calls.Go(func() { recheck.IsAnswered = s.recheck(ctx, recheck) == nil })
	}
	calls.Wait()
	return append(doubts, explain.RecheckDoubts(r, g, now, rechecks)...)
}
