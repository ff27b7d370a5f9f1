package scheduler

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

const (
	reporters = 2 // one batch is written while the next one is collected
	// longestReport bounds how long the facts of one function keep others from the writer.
	longestReport = 5 * time.Millisecond
)

// fact is a fact to write. After it is written or refused, then is called on the
// loop's goroutine.
type fact struct {
	apply plan.Fact
	then  func(ctx context.Context, err error)
}

// reporter writes facts, in batches.
type reporter struct {
	*batcher[fact]
}

func newReporter(t *term) *reporter {
	apply := func(tx *fsm.Tx, facts []fact) int {
		began := time.Now()
		for n, f := range facts {
			if n > 0 && time.Since(began) >= longestReport {
				return n
			}
			f.apply(tx)
		}
		return len(facts)
	}
	then := func(facts []fact, err error) {
		t.post(func(ctx context.Context) {
			for _, f := range facts {
				if f.then != nil {
					f.then(ctx, err)
				}
			}
		})
	}
	return &reporter{newBatcher(t, "fact not written", apply, then)}
}

func (r *reporter) report(f fact) {
	r.t.meter.facts.Inc()
	r.put(f)
}

// all reports facts without a function to call afterwards.
func (r *reporter) all(facts []plan.Fact) {
	for _, f := range facts {
		r.report(fact{apply: f})
	}
}

// await reports facts, and returns when each is written or refused, or ctx has ended.
func (r *reporter) await(ctx context.Context, facts []plan.Fact) {
	done := make(chan struct{}, len(facts))
	for _, f := range facts {
		r.report(fact{apply: f, then: func(context.Context, error) { done <- struct{}{} }})
	}
	for range facts {
		select {
		case <-done:
		case <-ctx.Done():
			return
		}
	}
}

// complain logs an error, with the stack if it is a panic.
func (t *term) complain(message string, err error) {
	var p *panicError
	if errors.As(err, &p) {
		t.log.Error(message, "error", err, "stack", string(p.stack))
		return
	}
	t.log.Warn(message, "error", err)
}
