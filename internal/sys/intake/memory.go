package intake

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"
)

// MaxDecoded is about the most memory that a request takes within the decoders' limits.
const MaxDecoded = 8 << 20

const (
	smallDecoded   = 1 << 20
	decodedBudget  = 64 << 20
	decodedTimeout = 10 * time.Second
)

// Memory bounds the memory of decoded requests. Small and large ones have a budget each, so that small ones never wait
// behind large ones.
type Memory struct{ small, large *semaphore.Weighted }

// NewMemory returns budgets of which nothing is reserved.
func NewMemory() Memory {
	return Memory{semaphore.NewWeighted(decodedBudget), semaphore.NewWeighted(decodedBudget)}
}

// Reserve waits until n bytes, or MaxDecoded, are free. It reports false if that takes too long.
func (m Memory) Reserve(ctx context.Context, n int64) (release func(), ok bool) {
	n, budget := min(n, MaxDecoded), m.small
	if n > smallDecoded {
		budget = m.large
	}
	if !budget.TryAcquire(n) {
		ctx, cancel := context.WithTimeout(ctx, decodedTimeout)
		defer cancel()
		if budget.Acquire(ctx, n) != nil {
			return nil, false
		}
	}
	return func() { budget.Release(n) }, true
}
